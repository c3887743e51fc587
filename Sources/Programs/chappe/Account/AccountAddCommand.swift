import AdminProtocol
import ArgumentParser
import Cryptography
import Glibc
import HostSystem
import NodeConfiguration
import RoutingPolicy

/// `chappe account add NAME`
struct AccountAddCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add an account, or change its password.",
        discussion:
            """
            The command prompts for the password, or reads the first line of standard input. There is no \
            password option, because other users can see command lines.

            If root creates the account file, its owner becomes the `user` set in --config, or in \
            /etc/chappe/chappe.yaml.
            """
    )

    @OptionGroup var file: AccountFileOptions
    @OptionGroup var shared: SharedAccountOptions
    @Argument(help: "Login name of the account.") var name: String
    @Argument(help: "With --tenant or --shared: FIELD=VALUE, as in `chappe account set`.") var fields:
        [String] = []

    @Option(
        name: .customLong("sender"),
        help:
            """
            Allowed sender: user@example.org, @example.org (the domain), .example.org (its subdomains) or * \
            (any). May be repeated. Replaces the list of an existing account. A new one needs this or --no-sender.
            """
    )
    var senders: [String] = []

    @Flag(name: .long, help: "Allow no sender address, for an account that only logs in to the web page.")
    var noSender = false

    @Option(name: .long, help: "Number of PBKDF2 iterations for hashing the password.")
    var iterations = ScramVerifier.iterationsDefault

    func validate() throws {
        guard fields.isEmpty || shared.isChosen else {
            throw ValidationError("the account file has no fields: add --tenant NAME or --shared")
        }
        guard (ScramVerifier.iterationsLeast...ScramVerifier.iterationsMost).contains(iterations) else {
            throw ValidationError(
                "--iterations must be from \(ScramVerifier.iterationsLeast) to \(ScramVerifier.iterationsMost)"
            )
        }
        guard !noSender || senders.isEmpty else {
            throw ValidationError("use either --sender or --no-sender")
        }
        for sender in senders where sender.hasPrefix("*@") {
            let meant = sender == "*@*" ? "'*'" : sender.dropFirst()
            throw ValidationError("\"\(sender)\" would allow only a mailbox named *: use --sender \(meant)")
        }
        for sender in senders where !AccountFile.isSender(sender) || SenderScope([sender]) == nil {
            throw ValidationError(
                "\"\(sender)\" is not a valid sender: use user@example.org, @example.org, .example.org or *")
        }
    }

    func perform(on screen: Screen) throws -> Outcome {
        try perform(on: screen) { try PasswordEntry.read(on: screen) }
    }

    func perform(on screen: Screen, password: () throws -> String) throws -> Outcome {
        if let access = try shared.access(to: name, file, on: screen) {
            var more: [String: ObjectBody.Value] = [:]
            if noSender || !senders.isEmpty {
                more["senders"] = .list(noSender ? [SenderScope.nobody] : senders)
            }
            if !fields.contains(where: { $0.hasPrefix("password") || $0.hasPrefix("verifier=") }) {
                more["password"] = .text(try password())
            }
            return try access.write(name, fields, isNew: shared.isChosen, with: more)
        }
        let prepared = try AccountFileOptions.name(name)
        // The lock is not held while a person types, so the file is read before the prompt and again after it.
        _ = try allowedSenders(of: prepared, in: access(file.path, F_OK) == 0 ? try file.load() : [])
        guard let secret = OpaqueString(try password()) else {
            throw Complaint(
                "invalid password: it is empty, too long, or contains control characters", .usage)
        }
        guard !PasswordHash.isResembled(by: secret.text) else {
            throw Complaint(
                "the password is a hash; import it with --shared or --tenant, and passwordHash=@-", .usage)
        }
        var random = SecureRandom()
        let verifier = ScramVerifier(
            password: secret.octets, salt: random.octets(count: ScramVerifier.saltOctets),
            iterations: iterations)
        let config = file.config ?? "/etc/chappe/chappe.yaml"
        // The node cannot read a file that belongs to root.
        let owner = Privileges.isRoot ? Configuration.identity(path: config) : nil
        var old: Int?
        try file.change(mayCreate: true, newOwner: owner) { accounts in
            var account = Account(
                name: prepared, verifier: verifier, senders: try allowedSenders(of: prepared, in: accounts))
            old = accounts.firstIndex { $0.name == prepared }
            account.secondFactor = old.flatMap { accounts[$0].secondFactor }
            if let old { accounts[old] = account } else { accounts.append(account) }
        }
        screen.say(
            "\(prepared.text) \(old == nil ? "added" : "changed"); run `chappe reload` to apply it")
        return .ok
    }

    private func allowedSenders(of name: PreparedName, in accounts: [Account]) throws -> [String] {
        // Without an entry, an account may send as its own name.
        if noSender, name.text.contains("@") { return [SenderScope.nobody] }
        guard senders.isEmpty, !noSender else { return senders }
        if let old = accounts.first(where: { $0.name == name }) { return old.senders }
        let address = name.text.contains("@") ? name.text : "\(name.text)@…"
        throw Complaint(
            "\(name.text) needs an allowed sender: add --sender \(address), --sender '*', or --no-sender",
            .usage)
    }
}
