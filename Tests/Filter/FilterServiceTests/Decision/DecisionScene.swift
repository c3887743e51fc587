import AdminProtocol
import ClusterInterface
import ConfigurationSupport
import Cryptography
import CustomerObjects
import CustomerSupport
import DNSRecords
import FilterValues
import Intake
import MailValues
import MessageFormat
import NodeConfiguration
import QueueEngine
import Telemetry
import TestSupport

@testable import FilterService

/// A message, its session, DNS and the configuration, as the lines of a script describe them.
///
/// By default x@a.test sends from 192.0.2.1 to ann@example.org, and the thresholds are tag 5, quarantine 10, reject 15.
struct DecisionScene {
    private static let key = Ed25519PrivateKey(seed: [UInt8](repeating: 7, count: 32))!

    let cluster = FakeCluster(members: 2)
    var context = MailContext(receivedAt: Timestamp(seconds: 1000))
    let customers = CustomerFixture()
    private var owner: MailOwner?
    private var routes = ""
    var zone = ZoneResolver.Zone()
    private var settings = ["mode": "on", "model": "{mode: off}"]
    private var thresholds = ["incoming": "{tag: 5, quarantine: 10, reject: 15}"]
    private var author = "x@a.test"
    private var header = ""
    private var found = CheckResult()

    init(_ lines: [String] = []) {
        for line in ["client 192.0.2.1", "sender x@a.test", "to ann@example.org", "mx a.test mx.a.test"]
            + lines
        {
            let words = line.split(separator: " ").map(String.init)
            apply(words[0], Array(words.dropFirst()))
        }
    }

    private mutating func apply(_ verb: String, _ words: [String]) {
        let (first, rest) = (words[0], words.dropFirst().joined(separator: " "))
        switch verb {
        case "set": settings[first] = rest
        case "thresholds": thresholds[first] = rest
        case "client": context.client = IPAddress(first)
        case "direction": context.direction = MailDirection(rawValue: first)!
        case "sender": context.reversePath = Mailbox(written: first).map(ReversePath.mailbox) ?? .null
        case "to": context.recipients = words.compactMap(Mailbox.init(written:))
        case "paths": address(to: words)
        case "owner": (owner, context.direction) = (Self.owner(of: first), .submission)
        case "route": routes = "routes: {\(first): \(rest)}\n"
        case "domain": precondition(customers.set(.domain, first, [words[1]: .text(words[2])]) == nil)
        case "own-entry": precondition(customers.set(.entry, rest, ["tenant": .text(first)]) == nil)
        case "from": author = words.joined(separator: " ")
        case "header": header += "\(first) \(rest)\r\n"
        case "txt": zone.txt[first, default: []].append(Array(rest.utf8))
        case "mx": zone.mx[first] = [MXRecord(preference: 0, exchange: rest)]
        case "name": (zone.names[context.client!], zone.addresses[first]) = ([first], [context.client!])
        case "down": for name in words { zone.errors[name] = .temporary(detail: "SERVFAIL") }
        case "sign": header += signature("DKIM-Signature:v=1", first, body: rest.isEmpty ? "body" : rest)
        case "seal": seal(first, results: rest)
        case "find": found.findings.append(Self.finding(words))
        case "skip":
            found.skipped.append(SkippedCheck(first, reason: "down", action: FilterAction(rawValue: rest)!))
        case "entry": cluster.add("\(first) \(rest)", to: .senderEntries)
        case "allow", "block":
            found.entries.append(
                SenderEntryMatch(recipient: Int(first)!, isAllowed: verb == "allow", evidence: "an entry"))
        default: precondition(verb == "+" || verb == "-", "unknown line: \(verb)")
        }
    }

    /// Each path has `>` between its addresses.
    private mutating func address(to paths: [String]) {
        let paths = paths.map { text in
            let steps = text.split(separator: ">").compactMap { Mailbox(written: String($0)) }.map {
                RecipientPath.Step($0, owner: Self.owner(of: $0.domain.name))
            }
            return RecipientPath(sender: owner, written: steps[0], then: Array(steps.dropFirst()))
        }
        context.address(to: paths)
        let tenants = Set(paths.map { $0.owners.first?.tenant })
        context.tenant = tenants.count == 1 ? paths[0].owners.first?.tenant : nil
    }

    private static func owner(of domain: String) -> MailOwner? {
        ["example.org": .provider, "acme.example": .tenant("acme"), "beta.example": .tenant("beta")][domain]
    }

    /// `name weight [cause [hard reason | silencing circumstance | watch]…]`
    private static func finding(_ words: [String]) -> Finding {
        let options = words.dropFirst(3)
        return Finding(
            words[0], weight: Double(words[1])!, evidence: "seen", cause: words.dropFirst(2).first,
            silencedBy: Circumstances(Circumstances.names.filter { options.contains($0.name) }.map(\.value)),
            hardReason: options.first.flatMap(Finding.HardReason.init), isWatched: options.contains("watch"))
    }

    private mutating func signature(_ start: String, _ domain: String, body: String) -> String {
        zone.txt["s._domainkey.\(domain)"] = [Array("k=ed25519; p=\(Self.base64(Self.key.publicKey))".utf8)]
        let hash = Self.base64(SHA256.digest(of: Array("\(body)\r\n".utf8)))
        return Self.signed(
            "\(start); d=\(domain); s=s; h=from; a=ed25519-sha256; bh=\(hash); b=",
            after: "From: \(author)\r\n")
    }

    private mutating func seal(_ domain: String, results: String) {
        let set =
            "arc-authentication-results:i=1; \(results)\r\n"
            + signature("arc-message-signature:i=1; c=simple/simple", domain, body: "body")
        header +=
            set + Self.signed("arc-seal:i=1; cv=none; d=\(domain); s=s; a=ed25519-sha256; b=", after: set)
    }

    private static func signed(_ field: String, after text: String) -> String {
        "\(field)\(base64(key.sign(SHA256.digest(of: Array("\(text)\(field)".utf8)))))\r\n"
    }

    private static func base64(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(octets), as: UTF8.self)
    }

    var octets: MessageOctets { MessageOctets(Array("\(header)From: \(author)\r\n\r\nbody\r\n".utf8)) }

    func filter(
        member: Int = 0, resolver: ZoneResolver? = nil, hasBacklog: @escaping @Sendable () -> Bool = { false }
    ) throws -> MailFilter {
        func yaml(_ table: [String: String]) -> String {
            table.map { "\($0): \($1)" }.joined(separator: ", ")
        }
        let text =
            routes
            + "relay: {domains: {example.org: {recipients: any}}}\nfilter: {\(yaml(settings)), thresholds: {\(yaml(thresholds))}}"
        var environment = FilterEnvironment { [cluster] in cluster.clock.now }
        environment.resolver = resolver ?? ZoneResolver({ $0 = zone })
        environment.resolverHasBacklog = hasBacklog
        environment.cluster = cluster[member]
        var configuration = try ConfigurationFixture.parse(ConfigurationFixture.text(text))
        configuration.attach(to: customers.directory)
        environment.customers = configuration.directory
        let senders = SenderPart(environment)
        let filter = MailFilter(environment, parts: [FixedPart(found), senders], senders: senders)
        filter.adopt(configuration)
        return filter
    }

    /// The judgement as text.
    func judged(by filter: MailFilter) async -> String {
        func text(_ fields: [EventField], _ tags: [AddedField]) -> String {
            let lines: [String] = fields.map { field in
                switch field.value {
                case .list(let items): items.map { "\(field.name): \($0)\n" }.joined()
                case .text(let text): "\(field.name): \(text).\n"
                default: ""
                }
            }
            return lines.joined() + String(decoding: tags.flatMap(\.octets), as: UTF8.self)
        }
        let judgement = await filter.judge(octets, context)
        var page = text(judgement.fields, judgement.tags)
        if let reply = judgement.refusal { page += "reply: \(reply)\n" }
        if let offence = judgement.offence { page += "offence: \(offence)\n" }
        for group in judgement.groups {
            page += "\(group.recipients) \(text(group.fields, group.tags))\(group.disposition)\n"
            if let keeper = group.keeper {
                page += "\(group.recipients) keeper: \(keeper.tenant ?? "provider")\n"
            }
            if let record = group.quarantineOnFailure { page += "no bounce: \(record.reason)\n" }
        }
        return page
    }
}

private final class FixedPart: FilterPart {
    private let found: CheckResult

    init(_ found: CheckResult) { self.found = found }
    func adopt(_ configuration: Configuration) {}
    func query(for message: ExaminedMessage) -> Query? { { self.found } }
}
