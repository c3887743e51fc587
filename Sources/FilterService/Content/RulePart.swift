package import NodeConfiguration

package final class RulePart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}
}
