import MailValues
import NodeConfiguration

/// The recipients that want a digest.
struct DigestAudience {
    private let wanted: Set<String>
    private let excepted: Set<String>

    init(_ settings: QuarantineConfiguration.Digest) {
        wanted = Set(settings.recipients)
        excepted = Set(settings.except)
    }

    private func contains(_ mailbox: Mailbox) -> Bool {
        let names = [mailbox.description.lowercased(), "@" + mailbox.domain.name.lowercased()]
        return !wanted.isDisjoint(with: names) && excepted.isDisjoint(with: names)
    }

    /// The mailbox for an address that another member reported, if it is well-formed and wants a digest.
    func mailbox(_ address: String) -> Mailbox? {
        guard let at = address.lastIndex(of: "@"), address.utf8.allSatisfy({ $0 >= 0x20 }) else { return nil }
        let mailbox = Mailbox(localPart: String(address[..<at]), domain: Domain(address[at...].dropFirst()))
        return contains(mailbox) ? mailbox : nil
    }
}
