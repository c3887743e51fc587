package import MailValues

/// What can be restricted: a client of our own, or a part of the mail of a client that sends for many.
///
/// A client is its account if it has logged in, otherwise its address.
package enum InsideSender: Sendable, Hashable, LosslessStringConvertible {
    case host(IPAddress)
    case account(String)
    /// Version 0.2.0 cannot parse its name, so it ignores such a ruling and does not restrict the whole client.
    indirect case part(SenderPart, of: InsideSender)

    package static let nameOctetsLongest = 255

    package init?(client: IPAddress?, account: String?) {
        guard let sender = account.map(Self.account) ?? client.map(Self.host) else { return nil }
        self = sender
    }

    /// Reads `192.0.2.7`, `account anna`, or `anna@example.org via` followed by one of these.
    package init?(_ description: String) {
        if let client = Self(clientName: description) {
            self = client
            return
        }
        var words = description.utf8.split(separator: 0x20, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }[...]
        guard let part = SenderPart(reading: &words), words.popFirst() == "via",
            let client = Self(clientName: words.joined(separator: " "))
        else { return nil }
        self = .part(part, of: client)
    }

    private init?(clientName: String) {
        if clientName.utf8.starts(with: "account ".utf8) {
            let name = clientName.utf8.dropFirst(8)
            guard (1...Self.nameOctetsLongest).contains(name.count) else { return nil }
            self = .account(String(decoding: name, as: UTF8.self))
        } else {
            guard let network = Network(clientName), network.prefixLength == network.address.bitWidth else {
                return nil
            }
            self = .host(network.address)
        }
    }

    /// The host or account.
    package var client: InsideSender { if case .part(_, let client) = self { client } else { self } }

    package var part: SenderPart? { if case .part(let part, _) = self { part } else { nil } }

    package var description: String {
        switch self {
        case .host(let address): address.description
        case .account(let name): "account \(name)"
        case .part(let part, let client): "\(part) via \(client)"
        }
    }
}
