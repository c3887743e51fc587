package import FilterValues
package import NodeConfiguration

package final class SenderPart: FilterPart {
    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {}

    /// Records an attempt whose score calls for greylisting. Returns the time until a retry passes; nil if this one does.
    package func greylistDelay(for message: ExaminedMessage, result: CheckResult) -> Duration? { nil }
}
