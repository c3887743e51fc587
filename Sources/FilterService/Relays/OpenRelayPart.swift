package import NodeConfiguration

package final class OpenRelayPart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}
}
