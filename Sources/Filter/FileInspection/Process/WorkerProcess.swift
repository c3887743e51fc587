import Glibc
import Synchronization

/// A running `InspectionWorker`. It is killed when the last reference goes.
final class WorkerProcess: Sendable {
    private let id: pid_t
    private let socket: Int32
    private let fileCount = Atomic(0)

    /// Returns when the process is confined and ready.
    init(_ command: [String], deadline: ContinuousClock.Instant) throws(InspectionFailure) {
        (id, socket) = try Self.spawn(command)
        let problem: [UInt8]
        do { problem = try channel(until: deadline).receiveFrame(limit: FileEntry.nameOctetsLongest) } catch {
            throw error == .crashed ? .cannotStart("it exited at once") : error
        }
        guard problem.isEmpty else { throw .cannotStart(String(decoding: problem, as: UTF8.self)) }
    }

    deinit {
        close(socket)
        kill(id, SIGKILL)
        while waitpid(id, nil, 0) < 0, errno == EINTR {}
    }

    func channel(until deadline: ContinuousClock.Instant) -> Channel {
        Channel(descriptor: socket, deadline: deadline)
    }

    /// False if the process has died or is due for replacement.
    func acceptsFile() -> Bool {
        fileCount.add(1, ordering: .relaxed).newValue < FileLimits.filesPerProcess
            && Channel(descriptor: socket).isQuiet
    }

    private static func spawn(_ command: [String]) throws(InspectionFailure) -> (pid_t, Int32) {
        var pair: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair) == 0 else {
            throw .cannotStart(String(cString: strerror(errno)))
        }
        defer { close(pair[1]) }
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, pair[1], STDIN_FILENO)
        for output in [STDOUT_FILENO, STDERR_FILENO] {
            posix_spawn_file_actions_addopen(&actions, output, "/dev/null", O_WRONLY, 0)
        }
        // The node's environment may contain secrets.
        var variables = ["TZ=UTC0", "SWIFT_BACKTRACE=enable=no"]
        if let path = getenv("LD_LIBRARY_PATH") {
            variables.append("LD_LIBRARY_PATH=" + String(cString: path))
        }
        let (arguments, environment) = (command.map { strdup($0) }, variables.map { strdup($0) })
        defer { for text in arguments + environment { free(text) } }
        var id: pid_t = 0
        let code = posix_spawn(&id, command[0], &actions, nil, arguments + [nil], environment + [nil])
        guard code == 0 else {
            close(pair[0])
            throw .cannotStart(String(cString: strerror(code)))
        }
        return (id, pair[0])
    }
}
