package import NodeConfiguration

package final class VirusPart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}
}
