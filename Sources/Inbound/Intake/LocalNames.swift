import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// What programs of this host write: `root`, without a domain, or `root@localhost`.
extension Mailbox {
    /// With `domain` where there is none. `<postmaster>` alone has a meaning of its own (RFC 5321 §4.5.1).
    fileprivate func completed(with domain: Domain) -> Mailbox {
        Mailbox(localPart: localPart, domain: domain)
    }
}

extension MailCommand {
    func completed(with domain: Domain) -> MailCommand {
        guard let mailbox = reversePath.mailbox, mailbox.domain.name.isEmpty else { return self }
        var command = self
        command.reversePath = .mailbox(mailbox.completed(with: domain))
        return command
    }
}

extension RecipientCommand {
    /// `root@localhost` is a name at `domain` too: sent on, it would reach the smarthost's root.
    func completed(with domain: Domain) -> RecipientCommand {
        let isBare = mailbox.domain.name.isEmpty && mailbox.localPart.lowercased() != "postmaster"
        // `mail root` appends the machine's short name.
        let isShortName = mailbox.domain.name.utf8.elementsEqual(domain.name.utf8.prefix { $0 != 0x2E })
        guard isBare || isShortName || mailbox.domain.isLocalhost else { return self }
        var command = self
        command.mailbox = mailbox.completed(with: domain)
        return command
    }
}

extension Transaction {
    /// The readers of an alias as recipients of their own, each once (RFC 3461 §5.2.7).
    mutating func add(_ command: RecipientCommand, for readers: [Mailbox], steps: [String]? = nil) {
        given?.append(command.mailbox)
        if self.steps.count < Resolution.stepsMost {
            self.steps += steps ?? [Resolution.step("alias", command.mailbox, readers)]
        }
        if self.readers == nil { self.readers = Set(recipients.map(\.mailbox.folded)) }
        var command = command
        if command.originalRecipient == nil, command.mailbox.isASCII {
            // So that reports and `explain` show the name that the sender wrote.
            command.originalRecipient = "rfc822;\(command.mailbox)"
        }
        // A report of success for each reader is more than was asked for: it goes with one of them.
        let asksForSuccess = command.notify?.contains(.success) == true && readers.count > 1
        for reader in readers {
            let count = recipients.count
            add(command, as: reader)
            guard recipients.count > count else { continue }
            if !reader.isASCII { needsUTF8 = true }
            if asksForSuccess, let others = command.notify?.subtracting(.success) {
                command.notify = others.isEmpty ? .never : others
            }
        }
    }
}
