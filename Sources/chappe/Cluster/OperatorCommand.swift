import AdminClient
import AdminProtocol
import ArgumentParser
import Cryptography
import MailValues
import Membership

/// `chappe operator …`: whose orders the cluster obeys.
struct OperatorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "operator", abstract: "Shows, adds and removes the keys whose orders the cluster obeys.",
        discussion: """
            Add a second key as soon as the cluster stands: if the first one is lost, nobody else can replace it. The second \
            operator runs `chappe operator key` and sends what it prints; the first one runs `chappe operator add`.
            """,
        subcommands: [
            OperatorListCommand.self, OperatorKeyCommand.self, OperatorAddCommand.self,
            OperatorRemoveCommand.self, OperatorReplaceCommand.self,
        ], defaultSubcommand: OperatorListCommand.self)
}

/// `chappe operator list`
struct OperatorListCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "The keys that the cluster obeys, and those that were removed.",
        aliases: ["ls"])

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list: OperatorList = try client.get("cluster/operators")
        var table = Table([("KEY", .left), ("STATE", .left), ("BY", .left), ("REASON", .left)])
        for row in list.keys {
            table.add([
                row.key, row.isObeyed ? "obeyed" : "removed", row.by ?? "-",
                row.reason ?? (row.isFirst ? "made by `chappe init`" : "-"),
            ])
        }
        try screen.answer(
            form, list, rows: list.keys, brief: list.keys.filter(\.isObeyed).map(\.key),
            page: form.lines(table))
        return .ok
    }
}

/// `chappe operator key`: the public half of the key on this machine.
struct OperatorKeyCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Prints the public half of your operator's key. Makes the key if there is none.")

    @OptionGroup var key: OperatorKeyOptions

    func perform(on screen: Screen) throws -> Outcome {
        let (own, isNew) = try key.loadOrMake()
        screen.say(own.node.hex)
        if isNew {
            screen.warn(Table.harmless("The key is new, and in \(key.path): keep a copy in a safe place."))
        }
        return .ok
    }
}

/// A public key on a command line.
struct PublicKey: ExpressibleByArgument {
    let octets: [UInt8]
    var hex: String { NodeID(octets: octets)?.hex ?? "" }

    init?(argument: String) {
        guard let key = NodeID(hex: argument.lowercased()) else { return nil }
        octets = key.octets
    }
}

/// `chappe operator add KEY`
struct OperatorAddCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "The cluster obeys another operator's key too.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "What `chappe operator key` printed for the other operator: 64 hexadecimal digits.")
    var added: PublicKey
    @Option(name: .long, help: "Whose key it is, and why: goes into the record.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let answer = try keyHolder.add(added, reason: reason)
        return try OrderPage.tell("the key \(added.hex.prefix(8))… is obeyed", answer, form, on: screen)
    }
}

/// `chappe operator remove KEY`
struct OperatorRemoveCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "The cluster obeys an operator's key no more.",
        discussion: "What the key has ordered until now holds on, and so do the members that it let in.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "The key, as `chappe operator list` shows it.") var removed: PublicKey
    @Option(name: .long, help: "Why: goes into the record.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let answer = try keyHolder.remove(removed, reason: reason)
        return try OrderPage.tell(
            "the key \(removed.hex.prefix(8))… is obeyed no more", answer, form, on: screen)
    }
}

/// `chappe operator replace OLD NEW`
struct OperatorReplaceCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "The cluster obeys a new key in place of an old one.",
        discussion: """
            Signed by any key that the cluster obeys: the old one, or another one if the old one is lost. From then on the new key \
            commands.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "The key that goes, as `chappe operator list` shows it.") var old: PublicKey
    @Argument(help: "The key that comes: what `chappe operator key` printed for it.") var new: PublicKey
    @Option(name: .long, help: "Why: goes into the record.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        guard old.octets != new.octets else { throw Complaint("the two keys are the same", .usage) }
        let keyHolder = try Operator(key, client, now: screen.now)
        let list: OperatorList = try client.get("cluster/operators")
        if !list.keys.contains(where: { $0.key == new.hex && $0.isObeyed }) {
            _ = try keyHolder.add(new, reason: reason)
        }
        let answer = try keyHolder.remove(old, reason: reason)
        return try OrderPage.tell(
            "the key \(new.hex.prefix(8))… is obeyed in place of \(old.hex.prefix(8))…", answer, form,
            on: screen)
    }
}

extension Operator {
    fileprivate func add(_ other: PublicKey, reason: String) throws -> OrderAnswer {
        guard let grants = signer.grant(for: other.octets, in: cluster) else {
            throw Complaint(
                "this key was added by one that was added by another, and so on: it may add none. Use an older key"
            )
        }
        return try order(
            Order.Subject(.operatorKey, other.octets), reason: reason, payload: grants, expires: nil)
    }

    fileprivate func remove(_ other: PublicKey, reason: String) throws -> OrderAnswer {
        let list: OperatorList = try client.get("cluster/operators")
        guard let row = list.keys.first(where: { $0.key == other.hex }), row.isObeyed else {
            throw Complaint("the cluster does not obey that key: see `chappe operator list`")
        }
        guard list.keys.contains(where: { $0.isObeyed && $0.key != other.hex }) else {
            throw Complaint(
                "it is the last key that the cluster obeys: `chappe operator add` another one first")
        }
        guard let signatures = Base64.decode(row.signatures.utf8) else {
            throw Complaint("the node's list of what the key has signed cannot be read")
        }
        guard signatures.count <= OperatorWords.octetsMost else {
            throw Complaint(
                "more orders of that key hold than one order can confirm: give some of them anew with your key first"
            )
        }
        return try order(
            Order.Subject(.operatorKey, other.octets), isLifted: true, reason: reason, payload: signatures,
            expires: nil)
    }
}
