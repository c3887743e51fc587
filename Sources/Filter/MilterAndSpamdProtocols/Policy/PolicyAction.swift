package import MailValues

/// The answer of a policy server: an action of Postfix's access(5).
package enum PolicyAction: Sendable, Equatable {
    case dunno
    /// Later policy servers are not asked. It does not allow relaying.
    case ok
    case refuse(Reply)
    /// Applies unless a later server refuses.
    case deferIfPermit(Reply)
    /// Replaces the permanent refusal of a later server.
    case deferIfReject(Reply)
    case hold(reason: String)
    case discard
    case prepend(name: String, value: String)
    case redirect(String)
    case copy(String)
    case note(String)

    /// The octets of a request. Control characters in values are replaced, so a client cannot add an attribute.
    package static func request(_ attributes: KeyValuePairs<String, String?>) -> [UInt8] {
        attributes.flatMap { "\($0)=\($1 ?? "")".utf8.map { $0 < 0x20 || $0 == 0x7F ? 0x3F : $0 } + [0x0A] }
            + [0x0A]
    }

    /// Reads what follows `action=`.
    package init(_ octets: ArraySlice<UInt8>) throws(NeighbourFailure) {
        let words = octets.map { $0 < 0x20 ? 0x20 : $0 }.split(separator: 0x20, maxSplits: 1).map {
            String(decoding: $0.drop { $0 == 0x20 }, as: UTF8.self)
        }
        let (word, text) = (words.first?.uppercased() ?? "DUNNO", words.dropFirst().first ?? "")
        let shown = text.printable(limit: 200)
        switch word {
        case "DUNNO": self = .dunno
        case "OK", "PERMIT": self = .ok
        case "REJECT": self = .refuse(try Self.reply("554", text))
        case "DEFER": self = .refuse(try Self.reply("450", text))
        case "DEFER_IF_PERMIT": self = .deferIfPermit(try Self.reply("450", text))
        case "DEFER_IF_REJECT": self = .deferIfReject(try Self.reply("450", text))
        case "HOLD": self = .hold(reason: shown)
        case "DISCARD": self = .discard
        case "WARN", "INFO": self = .note(shown)
        case "REDIRECT" where text.contains("@"): self = .redirect(text)
        case "BCC" where text.contains("@"): self = .copy(text)
        case "PREPEND" where text.contains(":"):
            let name = text.prefix { $0 != ":" }
            self = .prepend(name: String(name), value: String(text.dropFirst(name.count + 1)))
        // In access(5), a number without a text means OK.
        case _ where UInt64(word) != nil && text.isEmpty: self = .ok
        case _ where UInt64(word) != nil && word.count == 3: self = .refuse(try Self.reply(word, text))
        default:
            throw NeighbourFailure("its action `\(word.printable(limit: 40))` is unsupported or incomplete")
        }
    }

    private static func reply(_ code: String, _ text: String) throws(NeighbourFailure) -> Reply {
        try MilterVerdict.reply(ArraySlice("\(code) \(text)".utf8))
    }
}
