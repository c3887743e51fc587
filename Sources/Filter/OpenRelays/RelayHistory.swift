package import MailValues
import Reputation

/// What each host has sent to this node recently. For IPv6, a host is a /64.
package struct RelayHistory: Sendable {
    static let hostsMost = 16_384
    /// A host's record ends this long after its first message.
    static let lifetime = Duration.seconds(86_400)
    /// The points for repeated spam, and those for many sender domains.
    static let pointsMost = 3
    /// A host with this many good messages, and more good than suspicious ones, is not blocked.
    static let goodLeast = 10

    package struct Record: Sendable {
        package let since: Timestamp
        package fileprivate(set) var evidence = RelayEvidence()
        package fileprivate(set) var suspiciousCount = 0
        fileprivate var goodCount = 0
        fileprivate var spamCount = 0
        fileprivate var senderDomains: Set<Domain> = []

        /// A large provider also passes on some spam.
        package var isMostlyGood: Bool { goodCount >= RelayHistory.goodLeast && goodCount > suspiciousCount }
    }

    private var records: [Network: Record] = [:]

    package init() {}

    package static func network(of host: IPAddress) -> Network { ReputationSubject.networks(of: host).narrow }

    package func record(of host: IPAddress, now: Timestamp) -> Record {
        records[Self.network(of: host)].flatMap { now - $0.since < Self.lifetime ? $0 : nil }
            ?? Record(since: now)
    }

    /// Counts an accepted message that passed SPF or DKIM.
    package mutating func countGood(from host: IPAddress, now: Timestamp) {
        change(host, now: now) { $0.goodCount += 1 }
    }

    /// Keeps the signs in one message.
    package mutating func add(
        _ signs: RelayEvidence, from host: IPAddress, sender: Domain?, isSpam: Bool, now: Timestamp
    ) {
        change(host, now: now) { record in
            record.suspiciousCount += 1
            record.evidence.merge(signs)
            // Forwarders also pass on spam from many senders, so that counts only if it was clearly relayed.
            guard signs[.chain] >= RelayEvidence.strong, isSpam else { return }
            record.spamCount = min(record.spamCount + 1, Self.pointsMost)
            if let sender, record.senderDomains.count <= Self.pointsMost {
                record.senderDomains.insert(sender)
            }
            let (spam, domains) = (record.spamCount, record.senderDomains.count)
            record.evidence.add(
                .spam, spam, "at least \(spam) of the messages that it relayed scored as spam")
            record.evidence.add(
                .senders, domains - 1, "it relayed spam for at least \(domains) sender domains")
        }
    }

    /// After a block has ended, the next one needs new evidence.
    package mutating func forget(_ host: IPAddress) { records[Self.network(of: host)] = nil }

    private mutating func change(_ host: IPAddress, now: Timestamp, _ body: (inout Record) -> Void) {
        var record = record(of: host, now: now)
        body(&record)
        records[Self.network(of: host)] = record
        guard records.count > Self.hostsMost else { return }
        let activity = records.map { key, record in
            (key, now - record.since < Self.lifetime ? record.goodCount + record.suspiciousCount : 0)
        }
        for (key, _) in activity.sorted(by: { $0.1 < $1.1 }).prefix(Self.hostsMost / 2) { records[key] = nil }
    }
}
