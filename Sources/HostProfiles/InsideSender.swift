package import MailValues

/// A client of our own: its account if it has logged in, otherwise its address.
package enum InsideSender: Sendable, Hashable, LosslessStringConvertible {
    case host(IPAddress)
    case account(String)

    package static let nameOctetsLongest = 255

    package init?(client: IPAddress?, account: String?) {
        guard let sender = account.map(Self.account) ?? client.map(Self.host) else { return nil }
        self = sender
    }

    /// Reads `192.0.2.7` or `account anna`.
    package init?(_ description: String) {
        if description.utf8.starts(with: "account ".utf8) {
            let name = description.utf8.dropFirst(8)
            guard (1...Self.nameOctetsLongest).contains(name.count) else { return nil }
            self = .account(String(decoding: name, as: UTF8.self))
        } else {
            guard let network = Network(description), network.prefixLength == network.address.bitWidth else {
                return nil
            }
            self = .host(network.address)
        }
    }

    package var description: String {
        switch self {
        case .host(let address): address.description
        case .account(let name): "account \(name)"
        }
    }
}
