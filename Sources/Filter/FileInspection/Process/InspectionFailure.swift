/// Why a file was not inspected.
package enum InspectionFailure: Error, Sendable, Equatable, CustomStringConvertible {
    case cannotStart(String)
    case crashed, timedOut, tooLarge, unreadable
    /// The node had no free process or CPU. The sender must try again.
    case busy

    package var description: String {
        switch self {
        case .cannotStart(let reason): "the inspection process cannot start: \(reason)"
        case .crashed: "the inspection process crashed"
        case .timedOut: "the inspection timed out"
        case .busy: "the node is overloaded"
        case .tooLarge: "it is larger than \(FileLimits.fileOctetsLargest >> 20) MiB"
        case .unreadable: "the node could not read the message"
        }
    }
}
