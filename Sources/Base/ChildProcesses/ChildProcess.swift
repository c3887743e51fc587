import CSpawn
import Glibc

/// Another program, in a process group of its own. It inherits no descriptors and no signal settings.
///
/// It belongs to one thread. If it still runs when the last reference goes, the group is killed.
package final class ChildProcess {
    package enum Ending: Sendable, Equatable, CustomStringConvertible {
        case exit(code: Int32)
        case signal(Int32)
        /// This process ignores SIGCHLD, so the kernel has discarded the status.
        case unknown

        package var description: String {
            switch self {
            case .exit(let code): "exit code \(code)"
            case .signal(let number): "signal \(number)"
            case .unknown: "an unknown status"
            }
        }
    }

    package struct StartFailure: Error, Equatable, CustomStringConvertible {
        package let code: Int32

        package var description: String { String(cString: strerror(code)) }
    }

    private let id: pid_t
    private var ending: Ending?

    /// - Parameters:
    ///   - command: The path of the program, and its arguments.
    ///   - environment: Nil passes on that of this process.
    ///   - input: The descriptor for its standard input; nil is /dev/null.
    ///   - output: The descriptor for its standard output; nil is /dev/null.
    ///   - errors: The descriptor for its errors; nil is the same as `output`.
    package init(
        _ command: [String], environment: [String: String]?, input: Int32? = nil, output: Int32?,
        errors: Int32? = nil
    ) throws(StartFailure) {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        let streams = [(input, STDIN_FILENO), (output, STDOUT_FILENO), (errors ?? output, STDERR_FILENO)]
        for case (let source?, let target) in streams {
            posix_spawn_file_actions_adddup2(&actions, source, target)
        }
        for (source, target) in streams where source == nil {
            posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0)
        }
        // Not every library opens its descriptors with O_CLOEXEC.
        posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1)

        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        let arguments = command.map { strdup($0) }
        let variables = (environment ?? [:]).map { strdup("\($0)=\($1)") }
        defer { for text in arguments + variables { free(text) } }
        var process: pid_t = 0
        let code = (variables + [nil]).withUnsafeBufferPointer {
            posix_spawn(
                &process, command[0], &actions, &attributes, arguments + [nil],
                environment == nil ? UnsafePointer(environ) : $0.baseAddress)
        }
        guard code == 0 else { throw StartFailure(code: code) }
        id = process
    }

    deinit {
        guard ending == nil else { return }
        kill(-id, SIGKILL)
        wait()
    }

    /// Nil while it runs. It does not wait.
    package func poll() -> Ending? { collect(WNOHANG) }

    /// Blocks until it has ended.
    @discardableResult
    package func wait() -> Ending { collect(0) ?? .unknown }

    private func collect(_ options: Int32) -> Ending? {
        var status: Int32 = 0
        while ending == nil {
            switch waitpid(id, &status, options) {
            case 0: return nil
            case id: ending = status & 0x7F == 0 ? .exit(code: status >> 8) : .signal(status & 0x7F)
            default: if errno != EINTR { ending = .unknown }
            }
        }
        return ending
    }

    /// The CPU time that it has used; zero after its end.
    package var cpuTime: Duration {
        var (clock, time) = (clockid_t(), timespec())
        guard ending == nil, clock_getcpuclockid(id, &clock) == 0, clock_gettime(clock, &time) == 0 else {
            return .zero
        }
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }

    /// Sends SIGTERM, and does not wait.
    package func terminate() {
        if ending == nil { kill(id, SIGTERM) }
    }

    /// The path of a program, as a shell would find it. Nil if there is none that this process may run.
    package static func find(_ program: String) -> String? {
        let folders = (getenv("PATH").map { String(cString: $0) } ?? "").utf8.split(
            separator: UInt8(ascii: ":")
        ).map { String(Substring($0)) }
        let paths = program.contains("/") ? [program] : (folders + ["/usr/bin"]).map { $0 + "/" + program }
        return paths.first { path in
            var status = stat()
            return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && access(path, X_OK) == 0
        }
    }
}
