import Glibc
import HostSystem
import MailValues

/// Where a command writes: standard output and standard error, or a test's memory.
final class Screen {
    private let output: ([UInt8]) -> Void
    private let errors: ([UInt8]) -> Void
    /// Prompts the user. Nil if the command is not interactive.
    private let question: ((String) -> String?)?
    private let wait: (Duration) -> Timestamp?
    /// Whether standard output is a terminal, which can be redrawn.
    let isTerminal: Bool
    /// The start time of the command. All printed ages are relative to it.
    let now: Timestamp

    init(
        output: @escaping ([UInt8]) -> Void, errors: @escaping ([UInt8]) -> Void,
        question: ((String) -> String?)? = nil, isTerminal: Bool = false,
        wait: @escaping (Duration) -> Timestamp? = { _ in nil }, now: Timestamp
    ) {
        self.output = output
        self.errors = errors
        self.question = question
        self.isTerminal = isTerminal
        self.wait = wait
        self.now = now
    }

    static var standard: Screen {
        let isInteractive = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1
        return Screen(
            output: { octets in write(octets, to: STDOUT_FILENO) },
            errors: { octets in write(octets, to: STDERR_FILENO) },
            question: isInteractive ? { text in ask(text) } : nil, isTerminal: isatty(STDOUT_FILENO) == 1,
            wait: { span in
                usleep(UInt32(clamping: span.wholeMilliseconds * 1000))
                return WallClock.now()
            }, now: WallClock.now())
    }

    func say(_ line: String) { output(Array((line + "\n").utf8)) }
    func warn(_ line: String) { errors(Array((line + "\n").utf8)) }
    /// Writes to standard error without a newline.
    func showProgress(_ text: String) { errors(Array(text.utf8)) }
    func put(_ octets: [UInt8]) { output(octets) }

    /// Sleeps between polls and returns the new time. Tests return nil to end the polling.
    func pause(_ span: Duration) -> Timestamp? { wait(span) }

    var isInteractive: Bool { question != nil }

    /// Asks for confirmation. Returns false if the command is not interactive.
    func confirms(_ text: String) -> Bool {
        guard let answer = question?("\(text) [y/N] ") else { return false }
        return ["y", "yes"].contains(answer.lowercased())
    }

    /// Nil if nobody is there, or the input has ended.
    func answer(to prompt: String) -> String? { question?(prompt) }

    func requireConfirmation(to plan: String) throws {
        guard isInteractive else { throw Complaint("will not \(plan) without confirmation: add --yes") }
        guard confirms("\(plan)?") else { throw Complaint("nothing was changed") }
    }

    private static func ask(_ text: String) -> String? {
        write(Array(text.utf8), to: STDERR_FILENO)
        return readLine()
    }

    private static func write(_ octets: [UInt8], to descriptor: CInt) {
        var rest = octets[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0 && errno == EINTR { continue }
            // The reader has closed the pipe, as `head` does.
            guard count > 0 else { exit(0) }
            rest = rest.dropFirst(count)
        }
    }
}
