package import NodeConfiguration

package final class FilePart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}
}
