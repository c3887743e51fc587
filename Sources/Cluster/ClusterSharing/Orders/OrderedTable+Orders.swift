package import ClusterInterface
import Cryptography
package import Membership

extension OrderedTable {
    /// The name in the admin API.
    package var name: String {
        switch self {
        case .senderEntries: "senders"
        case .ignoredSignatures: "ignored-signatures"
        case .sourceAddresses: "source-addresses"
        }
    }

    package init?(name: String) {
        guard let table = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = table
    }

    /// The subject of orders about an entry; their payload is the text. Nil if the text is empty or too long.
    package func subject(of text: String) -> Order.Subject? {
        guard (1...OrderedEntry.textOctetsLongest).contains(text.utf8.count) else { return nil }
        return Order.Subject(.entry, [rawValue] + SHA256.digest(of: Array(text.utf8)))
    }
}

extension Order {
    /// The entry that this order adds or removes, if any.
    package var entry: (table: OrderedTable, text: String)? {
        guard subject.kind == .entry, let table = subject.octets.first.flatMap(OrderedTable.init(rawValue:)),
            let text = String(validating: payload, as: UTF8.self), table.subject(of: text) == subject
        else { return nil }
        return (table, text)
    }
}
