import MailValues
import MessageFormat

/// Writes header fields so that a user's text cannot add a field or an address, and is shown as it was given.
enum HeaderText {
    /// A longer word is encoded, because it cannot be folded (RFC 5322 §2.1.1).
    static let wordOctetsLongest = 900
    private static let lineOctetsLongest = 998
    private static let lineOctetsUsual = 76
    private static let addressFields: Set = ["from", "sender", "reply-to", "to", "cc", "bcc"]

    private struct Word {
        var octets: [UInt8]
        var isEncoded: Bool
    }

    /// The field with CRLF at its end.
    static func field(_ name: String, _ pieces: [Template.Piece]) throws(RecipientError) -> [UInt8] {
        let words = try words(of: name, pieces)
        var (field, column) = (Array("\(name):".utf8), name.utf8.count + 1)
        for (index, word) in encoded(words).enumerated() {
            if index > 0, column + word.count >= lineOctetsUsual {
                field += [0x0D, 0x0A]
                column = 0
            }
            field += [0x20] + word
            column += word.count + 1
        }
        return field + [0x0D, 0x0A]
    }

    private static func words(of name: String, _ pieces: [Template.Piece]) throws(RecipientError) -> [Word] {
        func failure(_ cause: String) -> RecipientError {
            RecipientError(Reply(554, EnhancedStatus(5, 6, 0), "The header field \(name) \(cause)"))
        }
        let pieces = (ListField.holdsURLs(name) ? ListField.escaped(pieces) : pieces).map {
            Template.Piece(octets: $0.octets.map { $0 < 0x20 || $0 == 0x7F ? 0x20 : $0 }, source: $0.source)
        }
        if addressFields.contains(name.lowercased()) {
            let text = escaped(pieces)
            guard !pieces.contains(where: { $0.source == .value }) || hasOnlyAddresses(text) else {
                throw failure(
                    "has a value that is not one address; use separate placeholders for name and address")
            }
            return addressWords(text)
        }
        var words = textWords(pieces)
        for index in words.indices where ListField.holdsURLs(name) && words[index].octets.contains(0x3C) {
            let word = words[index].octets
            guard name.utf8.count + 2 + word.count <= lineOctetsLongest, word.allSatisfy({ $0 < 0x80 }) else {
                throw failure(
                    "has a URL that does not fit in a line of \(lineOctetsLongest) ASCII characters")
            }
            words[index].isEncoded = false
        }
        return words
    }

    /// `"Name" <address>`, before any encoding.
    static func mailbox(_ address: String, name: String?) -> [UInt8] {
        guard let name, !name.isEmpty else { return Array(address.utf8) }
        return quoted(Array(name.utf8)) + " <\(address)>".utf8
    }

    static func quoted(_ text: [UInt8]) -> [UInt8] { [0x22] + backslashed(text, "\"\\") + [0x22] }

    private static func backslashed(_ text: [UInt8], _ specials: String) -> [UInt8] {
        text.flatMap { specials.utf8.contains($0) ? [0x5C, $0] : [$0] }
    }

    private static func looksEncoded(_ text: [UInt8]) -> Bool {
        zip(text, text.dropFirst()).contains { $0 == 0x3D && $1 == 0x3F }
    }

    private static func needsEncoding(_ text: [UInt8]) -> Bool {
        text.count > wordOctetsLongest || text.contains { $0 >= 0x80 }
    }

    // MARK: Plain text

    private static func textWords(_ pieces: [Template.Piece]) -> [Word] {
        var words: [(octets: [UInt8], hasValue: Bool)] = []
        var spaces = 1
        for piece in pieces {
            for octet in piece.octets {
                guard octet != 0x20 else {
                    spaces += 1
                    continue
                }
                if spaces > 1, !words.isEmpty {
                    words[words.count - 1].octets += repeatElement(0x20, count: spaces - 1)
                }
                if spaces > 0 { words.append(([], false)) }
                spaces = 0
                words[words.count - 1].octets.append(octet)
                if piece.source != .literal { words[words.count - 1].hasValue = true }
            }
        }
        return words.map { Word(octets: $0, isEncoded: needsEncoding($0) || $1 && looksEncoded($0)) }
    }

    // MARK: Addresses

    /// Quotes the values, so that each stays in its place in the address list.
    private static func escaped(_ pieces: [Template.Piece]) -> [UInt8] {
        var text: [UInt8] = []
        var lexer = Lexer()
        for (index, piece) in pieces.enumerated() {
            var octets = piece.octets
            if piece.source != .literal, lexer.isQuoted || lexer.commentDepth > 0 {
                octets =
                    (lexer.isEscaped ? [0x5C] : []) + backslashed(octets, lexer.isQuoted ? "\"\\" : "()\\")
            } else if piece.source == .value, !octets.isEmpty {
                let isName = pieces[(index + 1)...].first?.octets.first { $0 != 0x20 } == 0x3C
                let hasSyntax = octets.contains(where: " \"(),:;<>[\\]".utf8.contains) || looksEncoded(octets)
                let value = String(decoding: octets, as: UTF8.self)
                if isName || hasSyntax && Address(value)?.headerText != value { octets = quoted(octets) }
            }
            for octet in octets { lexer.take(octet) }
            text += octets
        }
        return text
    }

    /// Each item of the list has an `@` outside of quotes, or is a group. Intake would add a domain to any other.
    private static func hasOnlyAddresses(_ text: [UInt8]) -> Bool {
        var lexer = Lexer()
        let outside = text.filter { octet in
            let wasOutside = !lexer.isQuoted && lexer.commentDepth == 0
            lexer.take(octet)
            return wasOutside && octet != 0x20 && octet != 0x28
        }
        return outside.split(separator: 0x2C).allSatisfy { item in
            let address = item[(item.lastIndex { $0 == 0x3A || $0 == 0x3C } ?? item.startIndex)...]
            return address.contains(0x40) || item.contains(0x40) && item.contains(0x5B)
                || address.elementsEqual(":;".utf8)
        }
    }

    /// RFC 2047 §5: the words of a name may be encoded, but not in quotes, and an address never.
    private static func addressWords(_ text: [UInt8]) -> [Word] {
        var words: [[UInt8]] = [[]]
        var lexer = Lexer()
        for octet in text {
            let isOutside = !lexer.isQuoted && lexer.commentDepth == 0
            lexer.take(octet)
            if isOutside, octet == 0x20 || octet == 0x3C { words.append([]) }
            if !isOutside || octet != 0x20 { words[words.count - 1].append(octet) }
            if isOutside, octet == 0x2C { words.append([]) }
        }
        return words.filter { !$0.isEmpty }.map { word in
            let isQuoted = word.count > 1 && word.first == 0x22 && word.last == 0x22
            guard isQuoted || !word.contains(where: "\"(,:;<@".utf8.contains),
                needsEncoding(word) || isQuoted && looksEncoded(word)
            else { return Word(octets: word, isEncoded: false) }
            var lexer = Lexer()
            let name = (isQuoted ? word.dropFirst().dropLast() : word[...]).filter { octet in
                lexer.isEscaped = !lexer.isEscaped && octet == 0x5C
                return !lexer.isEscaped
            }
            return Word(octets: name, isEncoded: true)
        }
    }

    /// Follows quoted strings and comments (RFC 5322 §3.2).
    private struct Lexer {
        var isQuoted = false
        var isEscaped = false
        var commentDepth = 0

        mutating func take(_ octet: UInt8) {
            guard !exchange(&isEscaped, with: false) else { return }
            switch octet {
            case 0x5C: isEscaped = isQuoted || commentDepth > 0
            case 0x22 where commentDepth == 0: isQuoted.toggle()
            case 0x28 where !isQuoted: commentDepth += 1
            case 0x29 where !isQuoted && commentDepth > 0: commentDepth -= 1
            default: break
            }
        }
    }

    // MARK: Encoded words

    /// RFC 2047 §6.2: a space between encoded words is not shown, so it is encoded with them.
    private static func encoded(_ words: [Word]) -> [[UInt8]] {
        var result: [[UInt8]] = []
        var rest = words[...]
        while let first = rest.first {
            let run = rest.prefix(while: \.isEncoded)
            rest = rest.dropFirst(max(1, run.count))
            if run.isEmpty { result.append(first.octets) }
            var text = ArraySlice(run.map(\.octets).joined(separator: [0x20]))
            // The template may have encoded words of its own.
            if !run.isEmpty, result.last?.suffix(2).elementsEqual("?=".utf8) == true { text = [0x20] + text }
            if !run.isEmpty, rest.first?.octets.starts(with: "=?".utf8) == true { text.append(0x20) }
            result += EncodedWords.encoded(text)
        }
        return result
    }
}
