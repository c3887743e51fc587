import AdminClient
import AdminProtocol
import ArgumentParser
import Cryptography
import MailValues
import Membership

/// `chappe operator …`
struct OperatorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "operator",
        abstract: "List, add and remove the keys that are authorized to control the cluster.",
        discussion: """
            Add a second key right after creating the cluster: only an authorized key can replace a lost \
            one. The second operator runs `chappe operator key`, and the first one passes its output to \
            `chappe operator add`.
            """,
        subcommands: [
            OperatorListCommand.self, OperatorKeyCommand.self, OperatorAddCommand.self,
            OperatorRemoveCommand.self, OperatorReplaceCommand.self,
        ], defaultSubcommand: OperatorListCommand.self)
}

/// `chappe operator list`
struct OperatorListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the authorized and the removed keys.",
        aliases: ["ls"])

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list = try client.get(Routes.operators)
        var table = Table([("KEY", .left), ("STATE", .left), ("BY", .left), ("REASON", .left)])
        for row in list.keys {
            table.add([
                row.key, row.isObeyed ? "authorized" : "removed", row.by ?? "-",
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
        abstract: "Print your public operator key. Create the key if it does not exist.")

    @OptionGroup var key: OperatorKeyOptions

    func perform(on screen: Screen) throws -> Outcome {
        let (own, isNew) = try key.loadOrMake()
        screen.say(own.node.hex)
        if isNew {
            screen.warn(Table.harmless("Created a new key in \(key.path): keep a copy in a safe place."))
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
struct OperatorAddCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Authorize another operator's key.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "Public key to add, as printed by `chappe operator key`: 64 hexadecimal digits.")
    var added: PublicKey
    @Option(name: .long, help: "Owner of the key and reason, recorded in the event log.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let answer = try keyHolder.add(added, reason: reason)
        return try OrderPage.tell("the key \(added.hex.prefix(8))… is authorized", answer, form, on: screen)
    }
}

/// `chappe operator remove KEY`
struct OperatorRemoveCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove an operator's key from the cluster.",
        discussion:
            "Orders that were signed with the key stay valid, and members that it admitted stay members.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "The key, as `chappe operator list` shows it.") var removed: PublicKey
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let answer = try keyHolder.remove(removed, reason: reason)
        return try OrderPage.tell(
            "the key \(removed.hex.prefix(8))… is removed", answer, form, on: screen)
    }
}

/// `chappe operator replace OLD NEW`
struct OperatorReplaceCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Replace an operator's key with a new one.",
        discussion: "Run it with any authorized key: the old one, or another one if the old one is lost.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "Key to remove, as shown by `chappe operator list`.") var old: PublicKey
    @Argument(help: "Key to add, as printed by `chappe operator key`.") var new: PublicKey
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        guard old.octets != new.octets else { throw Complaint("the two keys are the same", .usage) }
        let keyHolder = try Operator(key, client, now: screen.now)
        let list = try client.get(Routes.operators)
        if !list.keys.contains(where: { $0.key == new.hex && $0.isObeyed }) {
            _ = try keyHolder.add(new, reason: reason)
        }
        let answer = try keyHolder.remove(old, reason: reason)
        return try OrderPage.tell(
            "the key \(new.hex.prefix(8))… replaces \(old.hex.prefix(8))…", answer, form,
            on: screen)
    }
}

extension Operator {
    fileprivate func add(_ other: PublicKey, reason: String) throws -> OrderAnswer {
        guard let grants = signer.grant(for: other.octets, in: cluster) else {
            throw Complaint(
                "your key cannot add keys: its chain of authorizations is too long. Use an older key"
            )
        }
        return try order(
            Order.Subject(.operatorKey, other.octets), reason: reason, payload: grants, expires: nil)
    }

    fileprivate func remove(_ other: PublicKey, reason: String) throws -> OrderAnswer {
        let list = try client.get(Routes.operators)
        guard let row = list.keys.first(where: { $0.key == other.hex }), row.isObeyed else {
            throw Complaint("that key is not authorized: see `chappe operator list`")
        }
        guard list.keys.contains(where: { $0.isObeyed && $0.key != other.hex }) else {
            throw Complaint(
                "cannot remove the last key: add another one with `chappe operator add` first")
        }
        guard let signatures = Base64.decode(row.signatures.utf8) else {
            throw Complaint("the node's list of what the key has signed cannot be read")
        }
        guard signatures.count <= OperatorSignatures.octetsMost else {
            throw Complaint(
                "that key has too many active orders to carry over: repeat some of them with your key first"
            )
        }
        return try order(
            Order.Subject(.operatorKey, other.octets), isLifted: true, reason: reason, payload: signatures,
            expires: nil)
    }
}
