import Glibc
import LocalSubmission

/// `mailq` and `newaliases`: runs `chappe` if the user may open the admin socket, and prints why not otherwise.
enum AdminMode {
    private static var socket: String {
        let named = getenv("CHAPPE_SOCKET").map { String(cString: $0) } ?? ""
        return named.isEmpty ? "\(InsideAddress.folder)/admin.sock" : named
    }

    /// mailq
    static func showQueue() -> SendmailExit {
        if access(socket, R_OK | W_OK) == 0 {
            run("chappe", ["queue", "ls"])
            Output.complain("the program chappe cannot be started: \(String(cString: strerror(errno)))")
            return .system
        }
        guard errno == EACCES else {
            Output.complain(
                "the node is not running: there is no \(socket). Run: systemctl status chappe")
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
        if access(socket, R_OK | W_OK) == 0 {
            run("chappe", ["reload"])
            Output.complain("the program chappe cannot be started: \(String(cString: strerror(errno)))")
            return .system
        }
        // Package scripts call newaliases before the node is running.
        guard errno == EACCES else { return .accepted }
        Output.complain("you may not reload /etc/aliases. Run: sudo newaliases")
        return .notPermitted
    }

    /// Executes the program from this program's directory, or from PATH. Returns only if that fails.
    private static func run(_ name: String, _ arguments: [String]) {
        var path = [CChar](repeating: 0, count: 4096)
        let count = readlink("/proc/self/exe", &path, path.count - 1)
        let own = String(decoding: path.prefix(max(count, 0)).map(UInt8.init(bitPattern:)), as: UTF8.self)
        let folder = own.split(separator: "/").dropLast().map { "/" + $0 }.joined()
        let words: [UnsafeMutablePointer<CChar>?] = ([name] + arguments).map { strdup($0) } + [nil]
        defer { for word in words { free(word) } }
        execv("\(folder)/\(name)", words)
        execvp(name, words)
    }
}
