/// What a recipient asks for in a reply to a quarantine digest.
package struct DigestReply: Codable, Sendable, Equatable {
    package static let numberHighest = 100
    /// Hexadecimal digits: 96 random bits.
    package static let tokenLength = 24

    package var token: String
    package var numbers: Set<UInt32>
}

extension DigestReply {
    /// Asks for all messages of a digest.
    package init(allOf token: String) {
        self.init(token: token, numbers: Set(1...UInt32(Self.numberHighest)))
    }
}

extension DigestReply {
    /// Octets of a field or of the text that are read.
    private static let readOctets = 2000

    /// Only the first line of the text counts. Not all mail programs mark quoted lines, and the quoted digest contains
    /// subjects that strangers wrote.
    package init?(_ message: MessageView) {
        let references = ["in-reply-to", "subject"].compactMap { message.field($0)?.decoded }
        let tokens = references.flatMap { Self.start(of: $0).split { !$0.isHexDigit } }
        guard let token = tokens.first(where: { $0.count == Self.tokenLength }),
            let text = message.texts.first(where: { !$0.isAttached }),
            let line = Self.start(of: text.visible).split(whereSeparator: \.isNewline).first(where: {
                !$0.allSatisfy(\.isWhitespace)
            })
        else { return nil }
        let words = line.split { $0.isWhitespace || ",.;:[]\"\u{FEFF}".contains($0) }.filter {
            $0 != "release" && $0 != "and"
        }
        let numbers = words.compactMap { UInt32($0) }.filter { (1...Self.numberHighest).contains(Int($0)) }
        guard !numbers.isEmpty, numbers.count == words.count else { return nil }
        self.init(token: String(token), numbers: Set(numbers))
    }

    /// Whether a program sent the message, such as an out-of-office notice or a read receipt.
    package static func isAutomatic(_ message: MessageView) -> Bool {
        message.fields.contains {
            switch $0.name {
            case "auto-submitted": !start(of: $0.decoded).hasPrefix("no")
            case "precedence", "x-autoreply", "x-autorespond": true
            case "content-type": start(of: $0.decoded).hasPrefix("multipart/report")
            default: false
            }
        }
    }

    private static func start(of octets: some Collection<UInt8>) -> String {
        String(decoding: octets.prefix(readOctets), as: UTF8.self).lowercased()
    }
}
