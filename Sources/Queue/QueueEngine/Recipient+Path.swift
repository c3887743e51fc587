package import MailValues
package import SMTPProtocol

extension Recipient {
    /// A path without the address of its target. It needs no allocation for a recipient without an alias.
    package struct Approach: Sendable, Equatable {
        package var sender: MailOwner?
        /// The steps before the target.
        package var aliases: [RecipientPath.Step]
        package var receiver: MailOwner?

        package init(sender: MailOwner?, aliases: [RecipientPath.Step] = [], receiver: MailOwner?) {
            (self.sender, self.aliases, self.receiver) = (sender, aliases, receiver)
        }

        package func path(to mailbox: Mailbox) -> RecipientPath {
            let target = RecipientPath.Step(mailbox, owner: receiver)
            guard let written = aliases.first else { return RecipientPath(sender: sender, written: target) }
            return RecipientPath(sender: sender, written: written, then: aliases.dropFirst() + [target])
        }

        var firstOwner: MailOwner? { sender ?? aliases.first { $0.owner != nil }?.owner ?? receiver }

        var changesOwner: Bool {
            guard let first = firstOwner else { return false }
            return receiver ?? first != first || aliases.contains { $0.owner ?? first != first }
        }
    }

    package init(_ path: RecipientPath, notify: DSNNotify? = nil, originalRecipient: String? = nil) {
        self.init(mailbox: path.target, notify: notify, originalRecipient: originalRecipient)
        approach = Approach(
            sender: path.sender, aliases: path.steps.count > 1 ? path.steps.dropLast() : [],
            receiver: path.receiver)
    }

    /// The address that the client wrote.
    package var written: Mailbox { approach?.aliases.first?.address ?? mailbox }
}

extension RecipientPath {
    /// The sender and each owner that the message then passes to. A message is stored once for each such sequence.
    package var owners: [MailOwner] {
        var owners = sender.map { [$0] } ?? []
        for step in steps {
            if let owner = step.owner, owner != owners.last { owners.append(owner) }
        }
        // Only a milter can send a stranger's message straight to the outside.
        return owners.isEmpty ? [.provider] : owners
    }
}
