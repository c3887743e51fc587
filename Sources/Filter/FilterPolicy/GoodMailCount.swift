import MailValues

/// One member's count of good messages since the last false positive at the reject threshold.
///
/// A false positive starts a new round on all members. Rounds are numbered, so that no clocks are compared.
package struct GoodMailCount: Sendable, Equatable {
    /// No error in 30,000 messages shows a rate below 1 in 10,000, with 95 % confidence.
    package static let needed = 30_000

    package private(set) var round: UInt32 = 0
    package private(set) var messages: UInt32 = 0

    package init() {}

    package init?(_ octets: [UInt8]) {
        guard octets.count >= 8 else { return nil }
        round = UInt32(bigEndian: octets[0..<4])
        messages = UInt32(bigEndian: octets[4..<8])
        guard round < .max else { return nil }
    }

    package var octets: [UInt8] { round.bigEndianOctets + messages.bigEndianOctets }

    /// The sum over the members that are in the newest round.
    package static func total(_ counts: [GoodMailCount]) -> Int {
        let newest = counts.map(\.round).max()
        return counts.filter { $0.round == newest }.reduce(0) { $0 + Int($1.messages) }
    }

    /// Adds this member's new messages. They are dropped if a round began meanwhile.
    package mutating func add(_ count: Int, hasFalsePositive: Bool, others: [GoodMailCount]) {
        let newest = others.reduce(round) { max($0, $1.round) }
        if hasFalsePositive || newest > round {
            (round, messages) = (hasFalsePositive ? newest + 1 : newest, 0)
        } else {
            messages = UInt32(min(Int(messages) + count, Self.needed))
        }
    }
}
