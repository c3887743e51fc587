package import NodeConfiguration

package final class ModelPart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}
}
