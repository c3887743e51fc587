import MailValues
package import QueueEngine

/// The stored recipients of a message cannot change. So an erased one is marked in its progress, and each read hides its address.
extension Recipient {
    private static let erasedHost = "erased.invalid"

    package var isErased: Bool { progress.state != .waiting && progress.lastHost == Self.erasedHost }

    /// Store its progress afterwards. The domains stay, because they decide who owns the message.
    package mutating func erase() {
        func hidden(_ address: Mailbox) -> Mailbox { Mailbox(localPart: "erased", domain: address.domain) }
        let state = progress.state == .waiting ? .deleted : progress.state
        (mailbox, originalRecipient, progress) = (hidden(mailbox), nil, Progress())
        (progress.state, progress.lastHost) = (state, Self.erasedHost)
        guard let aliases = approach?.aliases else { return }
        approach?.aliases = aliases.map { .init(hidden($0.address), owner: $0.owner) }
    }
}
