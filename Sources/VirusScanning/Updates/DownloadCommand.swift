import FoundationEssentials
import Glibc
import MailValues
import VirusProtocols

/// The shell command that updates a database directory.
struct DownloadCommand {
    /// How much of the end of the output an error message quotes.
    static let outputOctetsLongest = 300

    let line: String
    let directory: String

    /// Blocks until the command ends. On cancellation it kills the command and its children.
    func run(_ cancellation: Cancellation) throws {
        var ends: [CInt] = [0, 0]
        guard socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw ScannerFailure.system("start the update command")
        }
        defer { for end in ends { close(end) } }
        let process = try spawn(output: ends[1])
        var output: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 4096)
        var status: CInt = -1
        do {
            repeat {
                while try cancellation.poll(ends[0], for: POLLIN) {
                    let count = read(ends[0], &buffer, buffer.count)
                    output = Array((output + buffer.prefix(max(count, 0))).suffix(Self.outputOctetsLongest))
                }
            } while waitpid(process, &status, WNOHANG) == 0
        } catch {
            kill(-process, SIGKILL)
            waitpid(process, &status, 0)
            throw error
        }
        guard status != 0 else { return }
        let ending = status & 0x7F == 0 ? "exit code \(status >> 8)" : "signal \(status & 0x7F)"
        let text = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(
            separator: " ")
        throw ScannerFailure(
            "the update command ended with \(ending): \(text.printable(limit: Self.outputOctetsLongest))")
    }

    private func spawn(output: CInt) throws -> pid_t {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        for target in [STDOUT_FILENO, STDERR_FILENO] {
            posix_spawn_file_actions_adddup2(&actions, output, target)
        }
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
        // Not every library opens its descriptors with O_CLOEXEC.
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
            if let descriptor = CInt(name), descriptor > STDERR_FILENO {
                posix_spawn_file_actions_addclose(&actions, descriptor)
            }
        }

        // The command must not inherit the signals that this thread blocks and that the node ignores.
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        // With the node's umask, clamd could not read the new files. With the node's protection from the
        // out-of-memory killer, freshclam's test of a new database would get clamd killed.
        let setup = "umask 022; echo 1000 2>/dev/null >/proc/self/oom_score_adj"
        let words: [String] = ["sh", "-c", "\(setup); cd \"$1\" || exit; \(line)", "sh", directory]
        let arguments = words.map { strdup($0) }
        let variables = ProcessInfo.processInfo.environment.map { strdup("\($0.key)=\($0.value)") }
        defer { for text in arguments + variables { free(text) } }
        var process: pid_t = 0
        let code = posix_spawn(
            &process, "/bin/sh", &actions, &attributes, arguments + [nil], variables + [nil])
        guard code == 0 else { throw ScannerFailure.system("start the update command", code: code) }
        return process
    }
}
