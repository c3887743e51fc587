import ChildProcesses
import Glibc
import LocalMail
import LocalSubmission
import MailValues
import SMTPProtocol
import SmallFiles

/// `mailq` and `newaliases`: runs `chappe` if the user may open the admin socket, and prints why not otherwise.
enum AdminMode {
    private static var socket: String {
        let named = getenv("CHAPPE_SOCKET").map { String(cString: $0) } ?? ""
        return named.isEmpty ? "\(InsideAddress.folder)/admin.sock" : named
    }

    /// mailq
    static func showQueue() -> SendmailExit {
        if access(socket, R_OK | W_OK) == 0 { return listQueue() }
        guard errno == EACCES else {
            showSpoolAlone()
            Output.complain(
                isNodeRunning
                    ? otherSocket
                    : "the node is not running: there is no \(socket). Run: systemctl status chappe")
            return .unavailable
        }
        Output.say(
            """
            You may not see the queue: it contains the addresses of other people's mail.
            Run: sudo mailq
            Or ask to be added to the group that owns \(socket).
            \(health)

            """)
        return .notPermitted
    }

    /// Prints the oldest messages, then the total of the whole queue.
    private static func listQueue() -> SendmailExit {
        let summary = chappe(["queue", "summary", "--by", "state", "-o", "json"])
        guard var total = QueueTotal(summary: summary) else {
            Output.complain(
                "the output of `chappe queue summary` has no total. Install the same version of both packages"
            )
            return .system
        }
        let spooled = spooled(&total)
        Output.say(chappe(["queue", "ls"]) + spooled + "\(total)\n")
        return .accepted
    }

    /// Prints no total for an empty spool, because the node's queue is not known.
    private static func showSpoolAlone() {
        var total = QueueTotal()
        let text = spooled(&total)
        if !text.isEmpty { Output.say(text + "\(total)\n") }
    }

    /// The messages in the spool. Only root and the node's user can list it.
    private static func spooled(_ total: inout QueueTotal) -> String {
        let spool = Spool.current
        var lines: [String] = []
        for name in (try? spool.folder.names()) ?? [] {
            let shown = name.printable(limit: 80)
            switch spool.read(name) {
            case .message(let entry):
                let (submission, user) = (entry.submission, LocalUser(id: entry.user).name)
                let others = submission.recipients.count > 1 ? " +\(submission.recipients.count - 1)" : ""
                let addresses =
                    "from <\(submission.sender?.description ?? user)>  to <\(submission.recipients[0].mailbox)>"
                lines.append("\(shown)  user \(user)  \(addresses.printable(limit: 600))\(others)")
                total.add(messageOctets: submission.content.count)
            case .unusable(let why): lines.append("\(shown)  cannot be sent: \(why)")
            case .incomplete, .gone: break
            }
        }
        return lines.isEmpty ? "" : "In the spool \(spool.folder.path):\n" + lines.map { $0 + "\n" }.joined()
    }

    private static var isNodeRunning: Bool {
        guard let handle = try? InsideSocket.connect(to: InsideSocket.address()) else { return false }
        close(handle)
        return true
    }

    private static var otherSocket: String {
        "the node is running, but there is no \(socket). Set CHAPPE_SOCKET to the path in its setting admin.socket"
    }

    /// The node's state, as far as any user may see it.
    private static var health: String {
        do throws(InsideSocket.Failure) {
            let address = try InsideSocket.address()
            close(try InsideSocket.connect(to: address))
            return "The node is running and accepts local mail at \(address)."
        } catch { return "The node accepts no mail now: \(error.message)" }
    }

    /// newaliases
    static func renewAliases() -> SendmailExit {
        if access(socket, R_OK | W_OK) == 0 { become(["reload"]) }
        if errno == EACCES {
            Output.complain("you may not reload /etc/aliases. Run: sudo newaliases")
            return .notPermitted
        }
        if isNodeRunning {
            Output.complain("/etc/aliases was not reloaded: \(otherSocket)")
            return .unavailable
        }
        // Not a failure: package scripts call newaliases before the node is running.
        Output.complain(
            "nothing was reloaded: there is no \(socket). The node reads /etc/aliases when it starts")
        return .accepted
    }

    /// Runs `chappe` and returns its output. If it fails, this program exits with the same status.
    private static func chappe(_ arguments: [String]) -> String {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { failToStart(errno) }
        // If the caller ignores SIGCHLD, the exit status is lost.
        signal(SIGCHLD, SIG_DFL)
        let child: ChildProcess
        do {
            child = try ChildProcess(
                [program] + arguments, environment: nil, output: ends[1], errors: STDERR_FILENO)
        } catch { failToStart(error.code) }
        close(ends[1])
        let output = readToEnd(ends[0])
        close(ends[0])
        guard case .exit(let code) = child.wait() else { exit(SendmailExit.system.rawValue) }
        guard code == 0 else { exit(code) }
        return String(decoding: output, as: UTF8.self)
    }

    private static func readToEnd(_ handle: Int32) -> [UInt8] {
        var output: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {  // ends: when the child exits
            let count = read(handle, &buffer, buffer.count)
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return output }
            output += buffer[..<count]
        }
    }

    /// Replaces this process with `chappe`.
    private static func become(_ arguments: [String]) -> Never {
        let words: [UnsafeMutablePointer<CChar>?] = (["chappe"] + arguments).map { strdup($0) } + [nil]
        execv(program, words)
        failToStart(errno)
    }

    private static func failToStart(_ number: Int32) -> Never {
        Output.complain("the program chappe cannot be started: \(String(cString: strerror(number)))")
        exit(SendmailExit.system.rawValue)
    }

    /// `chappe` in this program's directory, or in PATH.
    private static var program: String {
        var path = [CChar](repeating: 0, count: 4096)
        let count = readlink("/proc/self/exe", &path, path.count - 1)
        let own = String(decoding: path.prefix(max(count, 0)).map(UInt8.init(bitPattern:)), as: UTF8.self)
        let beside = own.split(separator: "/").dropLast().map { "/" + $0 }.joined() + "/chappe"
        guard let found = ChildProcess.find(beside) ?? ChildProcess.find("chappe") else {
            failToStart(ENOENT)
        }
        return found
    }
}
