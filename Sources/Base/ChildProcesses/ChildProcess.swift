import FoundationEssentials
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
    ///   - output: The descriptor that gets its standard output and its errors.
    package init(_ command: [String], environment: [String: String], output: Int32) throws(StartFailure) {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        for target in [STDOUT_FILENO, STDERR_FILENO] {
            posix_spawn_file_actions_adddup2(&actions, output, target)
        }
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
        // Not every library opens its descriptors with O_CLOEXEC.
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
            if let descriptor = Int32(name), descriptor > STDERR_FILENO {
                posix_spawn_file_actions_addclose(&actions, descriptor)
            }
        }

        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        let (arguments, variables) = (command.map { strdup($0) }, environment.map { strdup("\($0)=\($1)") })
        defer { for text in arguments + variables { free(text) } }
        var process: pid_t = 0
        let code = posix_spawn(
            &process, command[0], &actions, &attributes, arguments + [nil], variables + [nil])
        guard code == 0 else { throw StartFailure(code: code) }
        id = process
    }

    deinit {
        guard ending == nil else { return }
        kill(-id, SIGKILL)
        while waitpid(id, nil, 0) < 0, errno == EINTR {}
    }

    /// Nil while it runs. It does not wait.
    package func poll() -> Ending? {
        guard ending == nil else { return ending }
        var status: Int32 = 0
        switch waitpid(id, &status, WNOHANG) {
        case 0: break
        case id: ending = status & 0x7F == 0 ? .exit(code: status >> 8) : .signal(status & 0x7F)
        default: ending = .unknown
        }
        return ending
    }

    /// Sends SIGTERM, and does not wait.
    package func terminate() {
        if ending == nil { kill(id, SIGTERM) }
    }

    /// The path of a program, as a shell would find it. Nil if there is none that this process may run.
    package static func find(_ program: String) -> String? {
        let folders = (getenv("PATH").map { String(cString: $0) } ?? "").split(separator: ":") + ["/usr/bin"]
        let paths = program.contains("/") ? [program] : folders.map { "\($0)/\(program)" }
        return paths.first { path in
            var status = stat()
            return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && access(path, X_OK) == 0
        }
    }
}
