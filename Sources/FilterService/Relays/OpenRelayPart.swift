package import NodeConfiguration

package final class OpenRelayPart: FilterPart {
    package init(_ environment: FilterEnvironment, lists: ListPart) {}

    package func adopt(_ configuration: Configuration) {}
}
