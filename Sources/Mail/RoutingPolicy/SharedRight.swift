package import MailValues

/// A provisional permission to relay: the message must meet the conditions of one of these shared networks.
///
/// Any customer of the provider can write any envelope and any From. Only the provider's header keeps the others out,
/// so every kind of message needs it.
package struct SharedRight: Sendable, Equatable {
    /// Why the message is ours.
    package enum Proof: Sendable, Equatable {
        /// From is ours, and the envelope sender is ours or empty, as in bounces and automatic replies.
        case author
        /// A mailbox in this domain forwards the message of somebody else.
        case forwarder(Domain)
    }

    package let candidates: [SharedNetwork]
    let sender: ReversePath

    /// Nil if the message may not be relayed.
    ///
    /// - Parameters:
    ///   - authors: the domains of all authors in From.
    ///   - resenders: the domains in Sender, and in the newest Resent-Sender or Resent-From.
    ///   - header: gives the unfolded values of all fields of a name.
    package func proof(authors: [Domain], resenders: [Domain], header: (String) -> [String]) -> Proof? {
        guard !authors.isEmpty else { return nil }
        let named = candidates.filter { $0.isNamed(by: header($0.headerName)) }
        let isOurs = named.contains { network in
            authors.allSatisfy(network.authorDomains.contains)
                && (sender.mailbox.map { network.senderDomains.contains($0.domain) } ?? true)
        }
        if isOurs { return .author }
        for network in named {
            if let domain = resenders.first(where: network.authorDomains.contains) {
                return .forwarder(domain)
            }
            if let mailbox = sender.mailbox, mailbox.isOfForwardedMail,
                network.senderDomains.contains(mailbox.domain)
            {
                return .forwarder(mailbox.domain)
            }
        }
        return nil
    }
}

extension SharedNetwork {
    /// If the field occurs twice, both must agree: the first could be a stranger's, and the second the provider's.
    fileprivate func isNamed(by values: [String]) -> Bool {
        let wanted = Self.comparable(headerValue)
        return !wanted.isEmpty && !values.isEmpty && values.allSatisfy { Self.comparable($0) == wanted }
    }

    private static func comparable(_ value: String) -> [UInt8] {
        var octets = value.utf8.map { $0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0 }[...]
        func isBlank(_ octet: UInt8) -> Bool {
            octet == 0x20 || octet == 0x09 || octet == 0x0D || octet == 0x0A
        }
        octets = octets.drop(while: isBlank)
        while let last = octets.last, isBlank(last) { octets = octets.dropLast() }
        return Array(octets)
    }
}

extension Mailbox {
    /// The envelope senders that forwarders write: `anna+SRS=…` (Microsoft), `anna+caf_=…` (Google), and plain SRS.
    fileprivate var isOfForwardedMail: Bool {
        let name = localPart.lowercased()
        let tags = name.split(separator: "+").dropFirst()
        return name.hasPrefix("srs0=") || name.hasPrefix("srs1=")
            || tags.contains { $0.hasPrefix("srs=") || $0.hasPrefix("caf_=") }
    }
}
