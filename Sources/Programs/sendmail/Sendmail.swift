import Glibc
import LocalMail
import LocalSubmission
import SmallFiles

/// `chappe-sendmail`: submits mail from local programs to the node.
///
/// Its mode depends on the name that it is called by: `sendmail`, `mailq` or `newaliases`. It needs no
/// privileges and reads no configuration, so every user can send mail.
@main
struct Sendmail {
    static func main() {
        signal(SIGPIPE, SIG_IGN)
        let arguments = CommandLine.arguments
        let program = arguments.first ?? "sendmail"
        do {
            let call = try SendmailCall(program: program, arguments: Array(arguments.dropFirst()))
            exit(run(call).rawValue)
        } catch {
            Output.complain(error.message)
            exit(SendmailExit.usage.rawValue)
        }
    }

    private static func run(_ call: SendmailCall) -> SendmailExit {
        switch call.mode {
        case .deliver: return DeliverMode(call: call).run()
        case .converse: return ConverseMode.run()
        case .showQueue: return AdminMode.showQueue()
        case .renewAliases: return AdminMode.renewAliases()
        case .runQueue: return .accepted  // the node retries queued mail by itself
        case .showVersion:
            Output.say("chappe-sendmail, for the mail relay Chappe\n")
            return .accepted
        case .showHelp:
            Output.say(SendmailCall.help)
            return .accepted
        }
    }
}

enum Output {
    static func say(_ text: String) { write(text, to: 1) }
    static func complain(_ text: String) { write("sendmail: \(text)\n", to: 2) }

    /// Writes to standard error and to syslog, because callers such as cron discard standard error.
    static func complainAloud(_ text: String) {
        complain(text)
        log(text, priority: LOG_ERR)
    }

    static func log(_ text: String, priority: Int32) {
        openlog(strdup("sendmail"), LOG_PID, LOG_MAIL)  // the library keeps the pointer
        text.withCString { text in withVaList([text]) { vsyslog(priority, "%s", $0) } }
    }

    private static func write(_ text: String, to descriptor: Int32) {
        let octets = Array(text.utf8)
        var start = 0
        while start < octets.count {
            let count = octets[start...].withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return }
            start += count
        }
    }
}

extension Spool {
    static var current: Spool { Spool(runtime: InsideSocket.folder) }

    /// Returns the problem, or nil if the message is on disk. Standard error stays empty, because cron mails it.
    func leave(_ submission: Submission, because failure: String) -> String? {
        do { try add(submission) } catch { return "the spool \(folder.path) cannot be written: \(error)" }
        Output.log("the message waits in \(folder.path): \(failure)", priority: LOG_NOTICE)
        return nil
    }
}
