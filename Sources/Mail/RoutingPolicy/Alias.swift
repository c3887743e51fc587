package import MailValues
import SMTPProtocol

/// A local name, and the addresses that its mail is forwarded to.
package struct Alias: Sendable, Equatable {
    package enum Target: Sendable, Equatable {
        /// Another name at this host.
        case name(String)
        case address(Mailbox)
    }

    /// The name that stands for all names without an alias of their own.
    package static let others = "*"

    /// Without quotes that it does not need, in lower case.
    package let name: String
    package var targets: [Target]

    /// nil: `name` cannot be a local part.
    package init?(_ name: String, targets: [Target]) {
        guard name != Self.others else {
            self.name = name
            self.targets = targets
            return
        }
        guard case .name(let read)? = Target(name) else { return nil }
        self.name = RecipientSet.canonical(read)
        self.targets = targets
    }
}

extension Alias.Target {
    /// `user` or `user@example.org`; nil: neither.
    package init?(_ text: String) {
        let path = Array("<\(text)>".utf8)
        let mailbox = path.withUnsafeBytes { octets -> Mailbox? in
            guard let path = try? PathParser.parse(octets, .forward, takesBareNames: true),
                path.inner.upperBound + 1 == octets.count
            else { return nil }
            return path.mailbox
        }
        guard let mailbox else { return nil }
        guard !mailbox.domain.name.isEmpty else {
            self = .name(mailbox.localPart)
            return
        }
        // As A-label an address needs SMTPUTF8 for its local part alone.
        self = .address(
            Mailbox(localPart: mailbox.localPart, domain: mailbox.domain.aLabel ?? mailbox.domain))
    }
}
