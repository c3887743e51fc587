/// The time for the files of one message. It does not run while the worker process waits for a CPU.
struct InspectionTime {
    static let extensionLongest = Duration.seconds(60)

    private(set) var deadline: ContinuousClock.Instant
    private let timeout: Duration
    private var extended = Duration.zero

    init(_ timeout: Duration, from start: ContinuousClock.Instant) {
        (self.timeout, deadline) = (timeout, start + timeout)
    }

    /// Gives back the part of a wait in which the process did not run. If it did not run at all, it hangs.
    mutating func note(waited: Duration, cpuTime: Duration) throws(InspectionFailure) {
        let lost = waited - cpuTime
        guard cpuTime > .zero, lost > timeout / 100 else { return }
        deadline += lost
        extended += lost
        if extended > Self.extensionLongest { throw .busy }
    }
}
