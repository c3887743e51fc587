import ChildProcesses
import Glibc
import Synchronization

/// A running `InspectionWorker`. It is killed when the last reference goes.
final class WorkerProcess: Sendable {
    private let child: Mutex<ChildProcess>
    private let socket: Int32
    private let fileCount = Atomic(0)

    /// Returns when the process is confined and ready.
    init(_ command: [String], deadline: ContinuousClock.Instant) throws(InspectionFailure) {
        var pair: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair) == 0 else {
            throw .cannotStart(String(cString: strerror(errno)))
        }
        child = Mutex(try Self.spawn(command, near: pair[0], far: pair[1]))
        socket = pair[0]
        let problem: [UInt8]
        do { problem = try channel(until: deadline).receiveFrame(limit: FileEntry.nameOctetsLongest) } catch {
            throw error == .crashed ? .cannotStart("it exited at once") : error
        }
        guard problem.isEmpty else { throw .cannotStart(String(decoding: problem, as: UTF8.self)) }
    }

    deinit { close(socket) }

    func channel(until deadline: ContinuousClock.Instant) -> Channel {
        Channel(descriptor: socket, deadline: deadline)
    }

    /// Returns when the process begins its reply or ends, or when the time is up.
    func awaitReply(within time: inout InspectionTime) throws(InspectionFailure) {
        var entry = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        while entry.revents == 0, case let start = ContinuousClock.now, start < time.deadline {
            let before = child.withLock { $0.cpuTime }
            poll(&entry, 1, Int32((time.deadline - start) / .milliseconds(1)) + 1)
            try time.note(waited: .now - start, cpuTime: child.withLock { $0.cpuTime } - before)
        }
    }

    /// False if the process has died or is due for replacement.
    func acceptsFile() -> Bool {
        fileCount.add(1, ordering: .relaxed).newValue < FileLimits.filesPerProcess
            && Channel(descriptor: socket).isQuiet
    }

    /// Closes the far end of the socket, and on failure also the near one.
    private static func spawn(
        _ command: [String], near: Int32, far: Int32
    ) throws(InspectionFailure) -> sending ChildProcess {
        defer { close(far) }
        // The node's environment may contain secrets.
        var variables = ["TZ": "UTC0", "SWIFT_BACKTRACE": "enable=no"]
        // The worker uses glibc's malloc. After a large file, tcmalloc would keep the memory and its addresses.
        variables["LD_PRELOAD"] = "libc.so.6"
        variables["LD_LIBRARY_PATH"] = getenv("LD_LIBRARY_PATH").map { String(cString: $0) }
        do { return try ChildProcess(command, environment: variables, input: far, output: nil) } catch {
            close(near)
            throw .cannotStart(error.description)
        }
    }
}
