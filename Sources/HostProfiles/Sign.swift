/// How far a sender is restricted. The names are in the API and on disk.
package enum Restriction: String, Sendable, Codable, CaseIterable, Comparable {
    case none
    /// The postmaster gets a notice.
    case unusual
    case slow
    /// Its mail is accepted, and stays in the queue.
    case hold
    /// Its queued mail is held, and new mail is deferred.
    case isolate

    /// The sum of the signs that leads to it.
    package var points: Int {
        switch self {
        case .none: 0
        case .unusual: 1
        case .slow: 2
        case .hold: 3
        case .isolate: 4
        }
    }

    package init(for signs: [Sign]) {
        let sum = signs.reduce(0) { $0 + $1.points }
        self = sum == 0 ? .none : Self.allCases.last { $0.points <= sum } ?? .none
    }

    package static func < (left: Self, right: Self) -> Bool { left.points < right.points }
}

/// One way in which a sender's last hour is suspicious.
package struct Sign: Sendable, Equatable, CustomStringConvertible {
    package enum Kind: Sendable {
        case volume, newRecipients, unknownRecipients, spam, viruses, traps, helloNames, senderDomains,
            networks, countries, whileHeld
    }

    package let kind: Kind
    package let points: Int
    let count: Int
    /// The limit, or the whole that `count` is a part of.
    let base: Int

    /// A legitimate sender can cause the others by changing its habits.
    package var isAbuse: Bool { [.unknownRecipients, .spam, .viruses, .traps].contains(kind) }

    package var description: String {
        switch kind {
        case .volume: "\(count) recipients in an hour; the limit is \(base)"
        case .newRecipients: "\(count) new recipients in an hour; the limit is \(base)"
        case .unknownRecipients: "\(count) of \(base) recipients do not exist"
        case .spam: "\(count) of \(base) messages look like spam"
        case .viruses: "\(count) of \(base) messages had a virus"
        case .traps: "\(count) of \(base) messages went to a spam trap"
        case .helloNames: "\(count) different HELO names; the limit is \(base)"
        case .senderDomains: "\(count) different sender domains; the limit is \(base)"
        case .networks: "logins from \(count) networks; the limit is \(base)"
        case .whileHeld: "\(count) more recipients while its mail was held; the limit is \(base)"
        case .countries: "logins from \(count) new \(count == 1 ? "country" : "countries")"
        }
    }
}
