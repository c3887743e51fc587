import DNSRecords
import DNSResolution
import FilterValues
import Intake
import MailAuthentication
import MailValues
import MessageAnalysis
import MessageFormat
import NodeConfiguration
import Synchronization
import Timers

/// What DNS and the signatures show about the sender of a message.
final class SenderFacts: Sendable {
    let results: AuthenticationResults
    /// Why the domain of the envelope sender cannot receive mail; nil if it can, or if that is not known.
    let whyNoMailHost: String?
    let field: AddedField
    let lines: [String]

    init(_ results: AuthenticationResults, whyNoMailHost: String?, serverName: String) {
        self.results = results
        self.whyNoMailHost = whyNoMailHost
        field = results.field(serviceID: serverName)
        lines = results.lines
    }

    var hasDNSFailure: Bool {
        results.client != nil && results.spf.outcome.status == .temperror
            && results.dmarc.outcome.status == .temperror
    }
}

/// Runs the `MailAuthenticationJudge` for the filter, and looks up the sender's mail hosts within the same timeout.
///
/// For an unsigned message the results depend only on the session and on From, so a burst from one sender shares them.
final class SenderCheck: Sendable {
    static let recentMost = 4096
    static let authorOctetsLongest = 256
    static let lifetime = Duration.seconds(2)
    /// While DNS fails, only one message of a sender in this time waits for the timeout (RFC 2308 §7).
    static let lifetimeAfterFailure = Duration.seconds(30)
    static let overloaded = SkippedCheck.dnsOverload("sender checks")

    private struct Key: Hashable {
        let session: SessionIdentity
        let author: String
    }

    private let resolver: any DNSResolver
    private let judge: MailAuthenticationJudge
    private let clock: @Sendable () -> Timestamp
    private let recent = Mutex<[Key: (facts: SenderFacts, valid: Range<Timestamp>)]>([:])

    init?(_ configuration: Configuration, _ environment: FilterEnvironment) {
        guard let judge = configuration.senderJudge, let resolver = environment.resolver else { return nil }
        (self.judge, self.resolver) = (judge, resolver)
        clock = environment.clock
    }

    func recentFacts(for message: ExaminedMessage) -> SenderFacts? {
        guard let key = Self.key(message), let entry = recent.withLock({ $0[key] }) else { return nil }
        return entry.valid.contains(clock()) ? entry.facts : nil
    }

    func facts(for message: ExaminedMessage) async -> (value: SenderFacts, isOverloaded: Bool) {
        let (facts, isOverloaded) = await DNSOverload.outlast {
            await Timeout.run(within: judge.timeout) { await self.check(message) }
        }
        guard !Task.isCancelled, !isOverloaded, let key = Self.key(message) else {
            return (facts, isOverloaded)
        }
        let hasFailure = facts.hasDNSFailure || facts.results.iprev.status == .temperror
        let now = clock()
        recent.withLock {
            if $0.count >= Self.recentMost { $0.removeAll(keepingCapacity: true) }
            $0[key] = (facts, now..<now + (hasFailure ? Self.lifetimeAfterFailure : Self.lifetime))
        }
        return (facts, false)
    }

    private func check(_ message: ExaminedMessage) async -> SenderFacts {
        async let whyNoMailHost = whyNoMailHost(message.context.reversePath?.mailbox?.domain)
        let results = await judge.check(
            message.octets, from: Self.session(message), resolver: resolver, now: message.context.receivedAt)
        return await SenderFacts(results, whyNoMailHost: whyNoMailHost, serverName: judge.serverName)
    }

    private func whyNoMailHost(_ domain: Domain?) async -> String? {
        guard let name = domain.flatMap({ DNSName.normalized($0.name) }) else { return nil }
        do {
            let hosts = try await resolver.mx(name).values
            guard hosts.isEmpty else {
                return hosts.allSatisfy(\.exchange.isEmpty) ? "\(name) has a null MX record" : nil
            }
            guard try await resolver.addressesV4(name).values.isEmpty,
                try await resolver.addressesV6(name).values.isEmpty
            else { return nil }
            return "\(name) has no MX, A or AAAA record"
        } catch {
            if case .noSuchName = error { return "\(name) does not exist" }
            return nil
        }
    }

    /// If `chappe score` has no envelope sender, SPF checks the address in From.
    private static func session(_ message: ExaminedMessage) -> SessionIdentity {
        let context = message.context
        let path =
            context.reversePath
            ?? message.view.from.first.flatMap { Mailbox(written: $0.address) }.map { .mailbox($0) }
        return SessionIdentity(
            client: context.client, helloName: context.helloName, reversePath: path ?? .null)
    }

    private static func key(_ message: ExaminedMessage) -> Key? {
        guard message.view.skipped.isEmpty else { return nil }
        var author: ArraySlice<UInt8>?
        for field in message.view.fields {
            if field.name == "dkim-signature" || field.name == "arc-seal" { return nil }
            guard field.name == "from" else { continue }
            guard author == nil, field.raw.count <= authorOctetsLongest else { return nil }
            author = field.raw
        }
        return Key(session: session(message), author: String(decoding: author ?? [], as: UTF8.self))
    }
}
