package import MailValues

/// Sends a copy of each message that meets all of its conditions to further addresses.
package struct ArchiveRule: Sendable, Equatable {
    package enum Direction: String, Sendable, CaseIterable {
        /// From a client that may not relay.
        case incoming
        case outgoing
    }

    /// Addresses that are included or excluded. The most specific key decides.
    package struct Selection: Sendable, Equatable {
        private var table = AddressTable<Bool>()
        private let includesOthers: Bool

        package init(_ keys: [(key: AddressKey, isIncluded: Bool)] = []) {
            includesOthers = !keys.contains(where: \.isIncluded)
            for (key, isIncluded) in keys { table.insert(isIncluded, for: key) }
        }

        func contains(_ mailbox: Mailbox?, separators: String?) -> Bool {
            table.value(for: mailbox, separators: separators) ?? includesOthers
        }
    }

    let name: String
    let addresses: [Mailbox]
    package var direction: Direction?
    package var senders = Selection()
    package var recipients = Selection()
    /// `recipients` also applies to the targets of aliases.
    package var followsAliases = false

    package init(name: String, to addresses: [Mailbox]) {
        self.name = name
        self.addresses = addresses
    }
}
