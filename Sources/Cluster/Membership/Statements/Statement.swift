internal import Cryptography
internal import MailValues

/// A signed order or admission. Every node can verify it, no matter which member sent it.
///
/// Members pass such statements on as facts, but a member that relays a fact can withhold it. So members also compare what
/// they hold of these, whoever said it (`StatementExchange`).
package enum Statement: Hashable, Sendable {
    case order(Order)
    case admission(Admission)

    /// On the wire, and for ever.
    package enum Kind: UInt8, Hashable, Sendable, CaseIterable {
        case order = 0
        case admission = 1
    }

    var kind: Kind {
        switch self {
        case .order: .order
        case .admission: .admission
        }
    }

    /// As it travels: the value of its fact.
    var octets: [UInt8] {
        switch self {
        case .order(let order): OrderFact(order).octets
        case .admission(let admission): admission.octets
        }
    }

    /// By what two members know that they mean the same statement: as good as chance, so any part of the range holds about
    /// its share.
    ///
    /// Of an admission it is who came in under which permit: whoever signed it can sign it again in other octets, and
    /// members would compare two forms of one statement for ever.
    var id: UInt64 {
        var text: [UInt8] = [kind.rawValue]
        switch self {
        case .order(let order): text += OrderFact(order).octets
        case .admission(let admission):
            text += admission.node.octets + admission.number.bigEndianOctets
        }
        return UInt64(bigEndian: SHA256.digest(of: text).prefix(8))
    }

    /// When it says nothing any more.
    var expires: Timestamp? {
        switch self {
        case .order(let order): order.expires
        case .admission: nil
        }
    }
}

/// What members compare first: of each kind the sum of the ids of all statements that hold.
package struct StatementSums: Hashable, Sendable {
    package var orders: UInt64 = 0
    package var admissions: UInt64 = 0

    subscript(kind: Statement.Kind) -> UInt64 {
        switch kind {
        case .order: orders
        case .admission: admissions
        }
    }
}
