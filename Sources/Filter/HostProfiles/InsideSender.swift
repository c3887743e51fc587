package import MailValues

/// What can be restricted: a client of our own, or a part of the mail of a client that sends for many.
///
/// A client is its account if it has logged in, otherwise its address.
package enum InsideSender: Sendable, Hashable, LosslessStringConvertible {
    case host(IPAddress)
    case account(String)
    /// Version 0.2.0 cannot parse its name, so it ignores such a ruling and does not restrict the whole client.
    indirect case part(SenderPart, of: InsideSender)
    /// Of a client or a part. Version 0.3.0 cannot parse its name.
    indirect case subset(MailSubset, of: InsideSender)

    package static let nameOctetsLongest = 255

    package init?(client: IPAddress?, account: String?) {
        guard let sender = account.map(Self.account) ?? client.map(Self.host) else { return nil }
        self = sender
    }

    /// Reads `192.0.2.7`, `account anna`, or `anna@example.org via` followed by one of these. `strangers of` or
    /// `text 1a2b3c4d of` may stand before each.
    package init?(_ description: String) {
        if let client = Self(clientName: description) {
            self = client
            return
        }
        var words = description.utf8.split(separator: 0x20, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }[...]
        let subset = MailSubset(reading: &words)
        guard let whole = Self(clientName: words.joined(separator: " ")) ?? Self(partName: words) else {
            return nil
        }
        self = subset.map { .subset($0, of: whole) } ?? whole
    }

    private init?(partName: ArraySlice<String>) {
        var words = partName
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
        } else if clientName.utf8.contains(0x20) {
            return nil
        } else if let address = IPAddress(clientName) {
            // Each member reads the names of all active senders each second, and `Network` is slower.
            self = .host(address)
        } else {
            guard let network = Network(clientName), network.prefixLength == network.address.bitWidth else {
                return nil
            }
            self = .host(network.address)
        }
    }

    /// The host or account.
    package var client: InsideSender { if case .part(_, let client) = whole { client } else { whole } }

    package var isClient: Bool { part == nil && subset == nil }

    /// The client or part, without a subset.
    package var whole: InsideSender { if case .subset(_, let whole) = self { whole } else { self } }

    package var subset: MailSubset? { if case .subset(let subset, _) = self { subset } else { nil } }

    package var part: SenderPart? { if case .part(let part, _) = self { part } else { nil } }

    package var description: String {
        switch self {
        case .host(let address): address.description
        case .account(let name): "account \(name)"
        case .part(let part, let client): "\(part) via \(client)"
        case .subset(let subset, let whole): "\(subset) of \(whole)"
        }
    }

    /// The subject of a sentence.
    package var mailText: String {
        switch subset {
        case nil: "Mail from \(self)"
        case .strangers: "Mail from \(whole) to strangers"
        case .text: "One kind of mail from \(whole)"
        }
    }
}
