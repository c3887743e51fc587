import Glibc
import QueueStorage

/// Waits for free disk space during the start, and reports that it is waiting.
///
/// If the node exited instead, systemd would give up after a few restarts, and the node would stay down after
/// space is freed.
struct DiskSpaceWait {
    /// From one try to the next.
    static let pause: Duration = .seconds(2)
    /// The service manager waits so long after each try: once there is space, the store has as much time to open as in any
    /// other start (`TimeoutStartSec` of the unit).
    static let patience: Duration = .seconds(300)
    /// The log gets a line at the first try, and one whenever so many more have passed: each half an hour.
    static let triesPerLine = 900

    private let tell: (_ status: String, _ patience: Duration) -> Void
    private let say: (String) -> Void
    private let sleep: (Duration) -> Void
    private var tries = 0

    init(
        tell: @escaping (String, Duration) -> Void = { ServiceManager().starting($0, atMost: $1) },
        say: @escaping (String) -> Void = NodeLog.say,
        sleep: @escaping (Duration) -> Void = { poll(nil, 0, Int32($0.components.seconds) * 1000) }
    ) {
        self.tell = tell
        self.say = say
        self.sleep = sleep
    }

    var hasBegun: Bool { tries > 0 }

    mutating func go(on error: StoreOpenError) {
        if tries % Self.triesPerLine == 0 {
            say("error: \(error); the node waits, and starts when enough space is free")
        }
        tries += 1
        tell("waiting for free disk space", Self.patience)
        sleep(Self.pause)
    }

    func end() {
        if tries > 0 { say("enough disk space is free: the store is open") }
    }
}
