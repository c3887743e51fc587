import AdminClient
import AdminProtocol
import ArgumentParser
import Cryptography
import CustomerObjects
import HostProfiles
import HostWatch
import MailValues
import Membership
import Reputation

/// `chappe host …`
struct HostCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "host", abstract: "Watch, block and release hosts, networks and accounts on all nodes.",
        subcommands: [
            HostListCommand.self, HostTopCommand.self, HostShowCommand.self, HostIsolateCommand.self,
            HostLiftCommand.self,
            HostBlockCommand.self, HostReleaseCommand.self,
        ])
}

/// The subjects of a block on the command line: `198.51.100.7`, `198.51.100.0/24` or `account anna`.
struct BlockSubjectOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "One or more IP addresses, networks (CIDR), or `account NAME`.", valueName: "subject"))
    var words: [String]

    /// One string for each subject; `account NAME` is joined into one.
    var subjects: [String] {
        var subjects: [String] = []
        var rest = words[...]
        while let word = rest.first {
            let count = word == "account" ? min(2, rest.count) : 1
            let subject = rest.prefix(count).joined(separator: " ")
            if !subjects.contains(subject) { subjects.append(subject) }
            rest = rest.dropFirst(count)
        }
        return subjects
    }

    static func subject(_ named: String, _ client: AdminClient) throws -> BlockSubject {
        let text = Table.harmless(named)
        let words = named.split(separator: " ", maxSplits: 1).map(String.init)
        let subject: BlockSubject
        if words.count == 2, words[0] == "account" {
            guard let name = PreparedName(words[1]) else {
                throw Complaint("\"\(Table.harmless(words[1]))\" is not a valid account name", .usage)
            }
            subject = .account(client.spelling(ofAccount: name.text))
        } else {
            guard words.count == 1, let network = Network(words[0]) else {
                throw Complaint("\"\(text)\" is not an IP address, a network or `account NAME`", .usage)
            }
            subject = .network(network)
        }
        guard BlockSubject(octets: subject.octets) == subject else {
            throw Complaint("\(text) is too wide: at most a /16 of IPv4, or a /32 of IPv6", .usage)
        }
        return subject
    }
}

/// `chappe host ls`
struct HostListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List what is blocked, by whom, and until when.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list = try client.get(Routes.blocks)
        // An older node has no such list.
        let own = (try? client.get(Routes.hosts))?.hosts.filter { $0.restriction >= .slow } ?? []
        let more = own.isEmpty || form.noHeaders ? [] : [""] + form.lines(HostTopCommand.table(own))
        try screen.answer(
            form, list, rows: list.blocks, brief: list.blocks.map(\.subject),
            page: form.lines(Self.table(list.blocks, now: screen.now)) + more)
        return .ok
    }

    static func table(_ rows: [BlockRow], now: Timestamp) -> Table {
        var table = Table([
            ("SUBJECT", .left), ("ACTION", .left), ("BY", .left), ("SINCE", .right), ("UNTIL", .left),
            ("REASON", .left),
        ])
        for row in rows {
            table.add([
                row.subject, row.consequence == .none ? "-" : row.consequence.rawValue,
                OrderAuthor.by(row.order, lifted: "released", origins: row.origins),
                (row.since ?? row.order?.givenAt(now: now)).map { Wording.age(of: $0, now: now) } ?? "-",
                Wording.wait(until: row.order?.expires, now: now),
                row.order?.reason ?? row.evidence.joined(separator: " "),
            ])
        }
        return table
    }
}

/// `chappe host block`
struct HostBlockCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "block", abstract: "Block hosts, networks or accounts on all nodes.",
        discussion: """
            In a cluster this needs the operator's key. On a standalone node the block applies to that node. \
            A node never blocks the networks in its `gate.protected` setting.
            """
    )

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions
    @OptionGroup var who: BlockSubjectOptions

    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String
    @Option(
        name: [.customLong("for"), .customLong("ttl")],
        help: "Duration of the block: 2h, 7d. Default: until released.")
    var lifetime: Span?

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let orders = try OrderSender(key, client, now: screen.now)
        let span = lifetime.map { " for \($0)" } ?? " until it is released"
        return try Several.order(who.subjects, form, on: screen) { text in
            let subject = try BlockSubjectOptions.subject(text, client)
            let answer = try orders.block(subject, reason: reason, lifetime: lifetime)
            if case .account(let name) = subject {
                client.warnIfUnknown(account: name, "was blocked", on: screen)
            }
            return (
                Self.sentence("\(subject)", "blocked\(span)", answer.protection), answer,
                answer.protection == nil ? OrderPage.outcome(of: answer) : .partial
            )
        }
    }

    /// Describes the effect on this node. Other nodes may protect other networks.
    private static func sentence(
        _ subject: String, _ effect: String, _ protection: OrderAnswer.Protection?
    ) -> String {
        guard let protection else { return "\(subject) is \(effect)" }
        let shown = protection.networks.prefix(networksShown).joined(separator: ", ")
        let more = protection.networks.count > networksShown ? ", …" : ""
        let place = "this node (`gate.protected`: \(shown)\(more))"
        return protection.isWhole
            ? "\(subject) is protected on \(place), and not blocked there; where it is not protected it is \(effect)"
            : "\(subject) is \(effect), except for what is protected on \(place)"
    }

    private static let networksShown = 4
}

/// `chappe host release`
struct HostReleaseCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "release",
        abstract: "Accept mail from blocked or restricted hosts, networks or accounts again, on all nodes.",
        discussion: """
            For one of our own hosts or accounts that is slowed down, held or isolated, it ends that and delivers \
            the held mail; --for also lifts its limits. This needs no key, and can be repeated. \
            For one sender behind a server, give its name from `chappe host top`. The server's name stands for all \
            its restricted senders.
            Otherwise it ends blocks. This also ends automatic blocks and prevents new ones. Hosts and networks inside a released \
            network stay blocked if an operator blocked them separately; the command lists them and exits 1. \
            In a cluster this needs the operator's key.
            """
    )

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions
    @OptionGroup var who: BlockSubjectOptions

    private static let usualReason = "released by an operator"
    private static let sendersShown = 5

    @Option(name: .long, help: "Reason, recorded in the event log.") var reason = Self.usualReason
    @Option(
        name: [.customLong("for"), .customLong("ttl")],
        help: "How long automatic blocking stays off: 2h, 7d. Default: forever.")
    var lifetime: Span?

    @Flag(help: "Delete the queued mail of a held or isolated sender instead of delivering it.") var drop =
        false

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        if let part = try InsideSenderOptions.part(who.words, client) {
            return try release(part, isRepeated: false, client, on: screen)
        }
        var (blocked, outcome) = ([String](), Outcome.ok)
        for text in who.subjects {
            guard let (sender, isRepeated) = try ownSender(text, client) else {
                blocked.append(text)
                continue
            }
            if try release(sender, isRepeated: isRepeated, client, on: screen) != .ok { outcome = .partial }
            let list = try client.get(Routes.blocks)
            if list.blocks.contains(where: { InsideSender($0.subject) == sender && $0.consequence != .none })
            {
                blocked.append(text)
            }
        }
        guard !blocked.isEmpty else { return outcome }
        let ordered = try unblock(blocked, client, on: screen)
        return ordered == .ok ? outcome : ordered
    }

    /// Our own host or account, if it is restricted, or if it was released before and is not blocked.
    private func ownSender(_ text: String, _ client: AdminClient) throws -> (InsideSender, isRepeated: Bool)?
    {
        guard let subject = try? BlockSubjectOptions.subject(text, client),
            let sender = InsideSender(subject.description)
        else {
            if drop { throw Complaint("--drop needs an IP address or `account NAME`", .usage) }
            return nil
        }
        guard !drop else { return (sender, false) }
        guard let row = try? client.get(Routes.hostProfile, query: [("sender", sender.description)])
        else { return nil }
        if row.restriction >= .slow || row.restrictedParts != nil { return (sender, false) }
        guard row.decidedAt != nil else { return nil }
        return try client.get(Routes.blocks).concerns(subject) ? nil : (sender, true)
    }

    /// A subject that nothing stops is often a typing error.
    private func warnIfNotBlocked(_ subjects: [BlockSubject], _ client: AdminClient, on screen: Screen) {
        guard let list = try? client.get(Routes.blocks) else { return }
        let free = subjects.filter { !list.concerns($0) }
        guard !free.isEmpty else { return }
        let own = (try? client.get(Routes.hosts))?.hosts.filter { $0.restriction >= .slow } ?? []
        let names = own.prefix(Self.sendersShown).map(\.sender) + (own.count > Self.sendersShown ? ["…"] : [])
        let hint = own.isEmpty ? "" : ". Restricted senders: \(names.joined(separator: ", "))"
        for subject in free {
            screen.warn(
                Table.harmless(
                    "chappe: warning: \(subject) is neither blocked nor restricted, so the release only turns off "
                        + "automatic blocking for it\(hint)"))
        }
    }

    /// The reason also stands in the history of each deleted message.
    var decisionReason: String { drop && reason == Self.usualReason ? "dropped by an operator" : reason }

    private func release(
        _ sender: InsideSender, isRepeated: Bool, _ client: AdminClient, on screen: Screen
    ) throws -> Outcome {
        if let lifetime {
            _ = try client.send(
                HostChange(sender, reason: reason, seconds: lifetime.seconds), to: Routes.liftHost)
        }
        let answer = try client.send(
            HostChange(sender, reason: decisionReason), to: drop ? Routes.dropHost : Routes.releaseHost)
        let sentence = "\(sender) \(isRepeated ? "was already" : "is") released"
        return try answer.tell(sentence, drop ? "deleted" : "released", form, on: screen)
    }

    private func unblock(_ subjects: [String], _ client: AdminClient, on screen: Screen) throws -> Outcome {
        let named = subjects.compactMap { try? BlockSubjectOptions.subject($0, client) }
        warnIfNotBlocked(named, client, on: screen)
        let orders = try OrderSender(key, client, now: screen.now)
        return try Several.order(subjects, form, on: screen) { text in
            let subject = try BlockSubjectOptions.subject(text, client)
            let blocked = try Self.blocks(inside: subject, besides: named, client)
            let answer = try orders.block(subject, isLifted: true, reason: reason, lifetime: lifetime)
            guard !blocked.isEmpty else {
                return ("\(subject) is released", answer, OrderPage.outcome(of: answer))
            }
            let list = blocked.map(\.description)
            let sentence =
                "\(subject) is released, but inside it \(list.joined(separator: ", ")) "
                + "\(list.count == 1 ? "stays" : "stay") blocked; to release: "
                + "`chappe host release \(list.joined(separator: " "))`"
            if !form.isTable || form.quiet { screen.warn("chappe: \(sentence)") }
            return (sentence, answer, .partial)
        }
    }

    /// Blocks of narrower networks, which take precedence over the release of a wider one.
    private static func blocks(
        inside subject: BlockSubject, besides named: [BlockSubject], _ client: AdminClient
    ) throws -> [Network] {
        guard case .network(let whole) = subject, whole.prefixLength < whole.address.bitWidth else {
            return []
        }
        let list = try client.get(Routes.blocks)
        return list.blocks.compactMap { row in
            guard row.consequence != .none, let order = row.order, !order.isLifted,
                let network = Network(row.subject), network.prefixLength > whole.prefixLength,
                whole.contains(network.address), !named.contains(.network(network))
            else { return nil }
            return network
        }
    }
}

extension BlockList {
    /// Whether a block covers the subject or a part of it, also one that this node does not apply.
    fileprivate func concerns(_ subject: BlockSubject) -> Bool {
        blocks.contains { row in
            guard row.consequence != .none || row.order?.isLifted != true else { return false }
            guard case .network(let named) = subject, let network = Network(row.subject) else {
                return row.subject == subject.description
            }
            return network.contains(named.address) || named.contains(network.address)
        }
    }
}

extension OrderRow {
    /// Smaller numbers come from a clock that was not set: 2020-01-01, in milliseconds.
    private static let timeEarliest: Int64 = 1_577_836_800_000

    /// When the order was given. Its number is that time in milliseconds, unless a clock was wrong.
    fileprivate func givenAt(now: Timestamp) -> Moment? {
        let time = Int64(clamping: number)
        guard time >= Self.timeEarliest, time <= now.milliseconds else { return nil }
        return Moment(Timestamp(milliseconds: time))
    }
}

/// Names the source of a block or campaign: the operator, or the members that reported it.
enum OrderAuthor {
    static func by(_ order: OrderRow?, lifted: String, origins: [String]) -> String {
        if let order { return "\(order.isLifted ? lifted : "ordered") by \(person(order.by))" }
        return origins.isEmpty ? "-" : origins.joined(separator: ",")
    }

    /// Version 0.1.0 recorded `uid 0` if the environment had no user name.
    static func person(_ by: String) -> String { by == "uid 0" ? "root" : by }
}

extension AdminClient {
    /// The account may have its domain in Unicode or in ASCII, and an order must name it exactly.
    fileprivate func spelling(ofAccount name: String) -> String {
        guard name.contains("xn--") || !name.allSatisfy(\.isASCII) else { return name }
        return (try? get(ObjectKind.account.reading, name, query: [("origin", "all")]))?.text("name") ?? name
    }

    /// Only a warning, because the account may exist on another member. An older node cannot answer.
    func warnIfUnknown(account name: String, _ effect: String, on screen: Screen) {
        let answer = try? get(Routes.account, query: [("name", name)])
        guard answer?.exists == false else { return }
        screen.warn(
            Table.harmless(
                "chappe: warning: \(name) is not in this node's account file, and \(effect) anyway. "
                    + "Check the name with `chappe account ls`"))
    }
}
