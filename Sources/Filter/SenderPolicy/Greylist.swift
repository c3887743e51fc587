package import ClusterInterface
import Cryptography
package import FilterValues
import MailValues

/// Delays the first attempt of an unknown sender. The members share only hashes and times.
package struct Greylist: Sendable, Equatable {
    private static let keyOctets = 12
    private static let exempt: Circumstances = [.authenticated, .ownClient, .forwarded, .mailingList]

    /// The time from the first attempt until a retry passes.
    package var delay = Duration.seconds(4 * 60)
    /// How long a first attempt is remembered.
    package var retryWindow = Duration.seconds(2 * 86_400)
    /// How long a sender that retried is not delayed again.
    package var memory = Duration.seconds(35 * 86_400)

    package init() {}

    /// Records an attempt. Returns the time until a retry passes, or nil if this attempt passes.
    ///
    /// Large senders retry from another address. So a retry is recognised by the domain whose SPF record allows the
    /// client, else by the client's network, and in any case by `text`.
    package func attempt(
        _ context: MailContext, result: CheckResult, text: [UInt8], in cluster: any ClusterAccess
    ) -> Duration? {
        guard result.circumstances.isDisjoint(with: Self.exempt), context.direction == .incoming,
            let client = context.client
        else { return nil }
        let now = context.receivedAt
        let source = result.spfDomain ?? Network(client, prefixLength: client.isV4 ? 24 : 64).description
        let sender = context.reversePath?.mailbox
        let known = Self.key(["known", source, sender?.domain.name ?? ""])
        if let last = Self.times(of: known, in: cluster).max() {
            if now - last > memory / 4 { Self.record(now, key: known, for: memory, in: cluster) }
            return nil
        }
        // A retry may lack later recipients, so the first stands for all.
        let recipient = context.recipients.first?.description ?? ""
        let keys = [
            Self.key(["envelope", source, sender?.description ?? "", recipient]),
            Self.key(["text", sender?.domain.name ?? "", recipient], text),
        ]
        // A time in the future comes from a wrong clock and must not prolong the delay.
        let times = keys.map { Self.times(of: $0, in: cluster).filter { $0 <= now }.min() }
        let first = times.compactMap { $0 }.min() ?? now
        guard now - first < delay else {
            Self.record(now, key: known, for: memory, in: cluster)
            return nil
        }
        for (key, time) in zip(keys, times) where time == nil {
            Self.record(first, key: key, for: retryWindow, in: cluster)
        }
        return delay - (now - first)
    }

    private static func key(_ words: [String], _ text: [UInt8] = []) -> [UInt8] {
        Array(SHA256.digest(of: words.flatMap { $0.lowercased().utf8 + [0] } + text).prefix(keyOctets))
    }

    /// A value is six octets: milliseconds since 1970, most significant first.
    private static func times(of key: [UInt8], in cluster: any ClusterAccess) -> [Timestamp] {
        cluster.values(key: key, in: .greylist).map { value in
            Timestamp(milliseconds: Int64(bigEndian: value.octets.prefix(6)))
        }
    }

    private static func record(
        _ time: Timestamp, key: [UInt8], for span: Duration, in cluster: any ClusterAccess
    ) {
        let octets = Array(time.milliseconds.bigEndianOctets.suffix(6))
        cluster.publish(octets, key: key, in: .greylist, lifetime: span)
    }
}
