import AdminClient
import Glibc

/// How long commands wait for the node. All of them report a frozen node after `frozenAfter`.
extension AdminClient {
    private static let timeoutSecondsLongest = 3600

    /// The client for ordinary requests. `setting` is the value of CHAPPE_TIMEOUT, in seconds.
    static func standard(
        path: String, setting: String? = getenv("CHAPPE_TIMEOUT").map { String(cString: $0) }
    ) -> AdminClient {
        guard let seconds = setting.flatMap({ Int($0) }), (1...timeoutSecondsLongest).contains(seconds) else {
            return AdminClient(path: path)
        }
        return AdminClient(
            path: path, timeout: max(timeoutDefault, .seconds(seconds)), frozenAfter: .seconds(seconds))
    }

    /// For the first commands that an operator runs during an incident. They do not wait for a busy node either.
    var quick: AdminClient { with(timeout: frozenAfter) }

    /// For requests whose duration grows with the size of the queue.
    var longRunning: AdminClient { with(timeout: .seconds(Self.timeoutSecondsLongest)) }

    func with(timeout: Duration) -> AdminClient {
        AdminClient(path: path, timeout: timeout, frozenAfter: frozenAfter)
    }
}
