import Glibc

/// A real `chapped` on loopback, with a folder of its own.
final class NodeProcess {
    let folder: String
    let port: UInt16
    /// What the process of the last start has said.
    private(set) var log: ProcessOutput!
    private var process: pid_t = 0
    /// Where the operator's key of its cluster lies.
    private let operatorKey: String?

    /// What the configuration says beside the listener and the route.
    struct Wishes {
        var greeting = "ESMTP"
        /// Whom it becomes, where root starts it.
        var user = Identity.user
        var group = Identity.group
        /// Who may open the admin socket; nil: `group`.
        var adminGroup: String?
        /// Further settings of the admin socket, with a comma before each.
        var admin = ""
        var sinkPort: UInt16
        /// The next hop for the postmaster's domain; nil: the sink.
        var postmasterPort: UInt16?
        /// Further settings of the listener.
        var listener = "dsn: false"
        var extra = ""
        var operatorKey: String?
    }

    /// Starts, and returns when clients can come.
    ///
    /// - Parameter starts: false: the test will, once the folder holds what it wants.
    init(_ wishes: Wishes, starts: Bool = true) throws {
        folder = try Folder.temporary()
        operatorKey = wishes.operatorKey
        port = try FreePort.take()
        try write(wishes)
        if let owner = Identity.ids(of: wishes.user), owner.user != geteuid() {
            for path in [folder, folder + "/chappe.yaml"] { chown(path, owner.user, owner.group) }
        }
        if starts { try start() }
    }

    deinit {
        if process > 0 {
            kill(process, SIGKILL)
            var status: Int32 = 0
            waitpid(process, &status, 0)
        }
        Folder.remove(folder)
    }

    /// Returns when its sockets are open and its queue is loaded. A member then still has to catch up: see `Cluster.agree`.
    func start() throws {
        let output = ProcessOutput()
        process = try Program.spawn(
            "chapped", ["--config", folder + "/chappe.yaml"], output: nil, errors: output.writingEnd)
        output.begin()
        log = output
        try log.wait(for: "listening: mx")
        try log.wait(for: "messages scheduled")
    }

    /// Sends one message, and returns its queue id. Like a mail server, it tries again while the node is catching up.
    @discardableResult
    func deliver(_ content: String, to recipient: String = "someone@example.net") throws -> String {
        var id = ""
        try Waiting.until("no \"\(Wire.notAccepting)\": \(get("status"))\n\(log.text)") {
            do {
                id = try Wire.session(port).deliver(content, to: recipient)
                return true
            } catch let refusal as Wire.Refusal where refusal.replies.first == Wire.notAccepting {
                return false
            }
        }
        return id
    }

    func write(_ wishes: Wishes) throws {
        let settings = "greeting: \"\(wishes.greeting)\", \(wishes.listener)"
        let alerts = wishes.postmasterPort.map {
            ", example.test: {smarthost: \"127.0.0.1:\($0)\", tls: none}"
        }
        try Folder.write(
            """
            hostname: relay.example.test
            postmaster: postmaster@example.test
            data-directory: \(folder)/data
            user: "\(wishes.user)"
            group: "\(wishes.group)"
            listeners:
              - {name: mx, kind: mx, address: "127.0.0.1:\(port)", tls: none, \(settings)}
            relay: {networks: [127.0.0.0/8]}
            routes: {default: {smarthost: "127.0.0.1:\(wishes.sinkPort)", tls: none}\(alerts ?? "")}
            admin: {socket: \(folder)/admin.sock, group: "\(wishes.adminGroup ?? wishes.group)"\(wishes.admin)}
            events: {file: \(folder)/events.jsonl}
            \(wishes.extra)

            """, to: folder + "/chappe.yaml")
    }

    /// What the kernel says of each thread, by its number.
    func threads() -> [String: String] {
        let folder = "/proc/\(process)/task"
        guard let listing = opendir(folder) else { return [:] }
        defer { closedir(listing) }
        var threads: [String: String] = [:]
        while let entry = readdir(listing) {
            let thread = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            guard Int(thread) != nil else { continue }
            // A thread may end meanwhile.
            if let status = Folder.text("\(folder)/\(thread)/status"), !status.isEmpty {
                threads[thread] = status
            }
        }
        return threads
    }

    func signal(_ number: Int32) {
        // The last thread that ends closes the sockets. Beside other tests, one with nice 19 needs many seconds for that.
        if number == SIGKILL {
            for thread in threads().keys.compactMap({ id_t($0) }) {
                setpriority(__priority_which_t(PRIO_PROCESS.rawValue), thread, -20)
            }
        }
        kill(process, number)
    }

    /// The exit code, or minus the signal that ended it.
    @discardableResult
    func waitForEnd() throws -> Int32 {
        var status: Int32 = 0
        try Waiting.until("the node ends; it said: \(log.text)") {
            waitpid(process, &status, WNOHANG) == process
        }
        process = 0
        let signal = status & 0x7F
        return signal == 0 ? status >> 8 : -signal
    }

    /// Ends it as a broken machine would.
    func crash() throws {
        signal(SIGKILL)
        try waitForEnd()
    }

    /// Runs `chappe` against this node.
    func chappe(_ arguments: String...) throws -> (code: Int32, output: String) { try chappe(arguments) }

    func chappe(_ arguments: [String]) throws -> (code: Int32, output: String) {
        try run("chappe", arguments + ["--socket", folder + "/admin.sock"])
    }

    /// Runs a program that needs no node.
    func run(_ name: String, _ arguments: String...) throws -> (code: Int32, output: String) {
        try run(name, arguments)
    }

    private func run(_ name: String, _ arguments: [String]) throws -> (code: Int32, output: String) {
        let output = ProcessOutput()
        let process = try Program.spawn(
            name, arguments,
            environment: ["CHAPPE_TIMEOUT=60"] + (operatorKey.map { ["CHAPPE_OPERATOR_KEY=\($0)"] } ?? []),
            output: output.writingEnd, errors: output.writingEnd)
        output.begin()
        var status: Int32 = 0
        waitpid(process, &status, 0)
        guard status & 0x7F == 0 else {
            throw Failure("\(name) \(arguments): signal \(status & 0x7F): \(output.whole())")
        }
        return (status >> 8, output.whole())
    }
}
