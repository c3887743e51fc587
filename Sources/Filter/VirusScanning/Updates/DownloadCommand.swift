import ChildProcesses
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
        repeat {
            while try cancellation.poll(ends[0], for: POLLIN) {
                let count = read(ends[0], &buffer, buffer.count)
                output = Array((output + buffer.prefix(max(count, 0))).suffix(Self.outputOctetsLongest))
            }
        } while process.poll() == nil
        guard let ending = process.poll(), ending != .exit(code: 0) else { return }
        let text = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(
            separator: " ")
        throw ScannerFailure(
            "the update command ended with \(ending): \(text.printable(limit: Self.outputOctetsLongest))")
    }

    private func spawn(output: CInt) throws -> ChildProcess {
        // With the node's umask, clamd could not read the new files. With the node's protection from the
        // out-of-memory killer, freshclam's test of a new database would get clamd killed.
        let setup = "umask 022; echo 1000 2>/dev/null >/proc/self/oom_score_adj"
        do {
            return try ChildProcess(
                ["/bin/sh", "-c", "\(setup); cd \"$1\" || exit; \(line)", "sh", directory],
                environment: ProcessInfo.processInfo.environment, output: output)
        } catch { throw ScannerFailure.system("start the update command", code: error.code) }
    }
}
