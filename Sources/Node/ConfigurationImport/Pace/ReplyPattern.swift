/// A regular expression for replies, as the codes and phrases that `pace.rules` can match.
struct ReplyPattern: Equatable {
    struct Match: Hashable {
        var code: String?
        /// In lower case, with single spaces. Empty if the code alone decides.
        var phrase: String

        func covers(_ other: Match) -> Bool {
            (code == nil || code == other.code) && (phrase.isEmpty || other.phrase.utf8.contains(phrase.utf8))
        }
    }

    private(set) var matches: [Match] = []
    /// How the rule differs from the expression, apart from ignoring case.
    private(set) var differences: [String] = []

    init(_ expression: String) throws(Obstacle) {
        guard expression.utf8.count <= ImportLimits.patternOctets else {
            throw Obstacle("it is longer than \(ImportLimits.patternOctets) bytes")
        }
        var reader = PatternReader(rest: expression.octets)
        for branch in try reader.branches() { matches.append(try match(for: branch[...])) }
        matches = matches.withoutRepeats
        differences = differences.withoutRepeats
    }

    /// Chappe matches the codes apart from the text, so codes at the beginning cannot stay in the phrase.
    private mutating func match(for branch: ArraySlice<PatternReader.Piece>) throws(Obstacle) -> Match {
        var pieces = branch
        var isAnchored = pieces.first == .start
        if isAnchored { pieces.removeFirst() }
        while pieces.first == .anything { (pieces, isAnchored) = (pieces.dropFirst(), false) }
        while pieces.last == .anything { pieces.removeLast() }
        let basic = Self.takeCode(&pieces, parts: 1)
        let enhanced = Self.takeCode(&pieces, parts: 3)
        guard basic != nil || !isAnchored else {
            throw Obstacle("it has `^` before something that is not a reply code")
        }
        guard [basic, enhanced].allSatisfy({ $0?.utf8.first?.isOne(of: "45") ?? true }) else {
            throw Obstacle("rules apply only to refusals, whose codes begin with 4 or 5")
        }
        if basic != nil, enhanced != nil {
            differences.append("only the second of its two codes is compared")
        }
        let match = Match(code: enhanced ?? basic, phrase: try phrase(of: pieces))
        guard match.code != nil || !match.phrase.isEmpty else { throw Obstacle("it matches every reply") }
        if match.code != nil, !match.phrase.isEmpty {
            differences.append("the text may stand anywhere behind the code")
        }
        return match
    }

    /// Removes a code such as `421` or `4.7.28`, and what separates it from the text.
    private static func takeCode(_ pieces: inout ArraySlice<PatternReader.Piece>, parts: Int) -> String? {
        let head = pieces.prefix { $0.asText?.isOne(of: "0123456789.") == true }
        let code = ArraySlice(head.compactMap(\.asText)).text
        let numbers = code.split(separator: ".", omittingEmptySubsequences: false).map(\.count)
        let gap = pieces.dropFirst(head.count).prefix {
            [.octet(0x20), .octet(0x2D), .anything].contains($0)
        }
        guard
            parts == 1
                ? numbers == [3]
                : numbers.count == 3 && numbers[0] == 1 && numbers.allSatisfy((1...3).contains),
            !gap.isEmpty || head.count == pieces.count
        else { return nil }
        pieces.removeFirst(head.count + gap.count)
        return code
    }

    private mutating func phrase(of pieces: ArraySlice<PatternReader.Piece>) throws(Obstacle) -> String {
        var octets: ArraySlice<UInt8> = []
        for (index, piece) in zip(pieces.indices, pieces) {
            guard let octet = piece.asText else {
                throw Obstacle(
                    piece == .start
                        ? "it has `^` in the middle"
                        : "it has `.*` between two texts, and a rule matches one phrase")
            }
            if piece == .anyCharacter {
                guard [nil, .octet(0x20)].contains(pieces[index...].dropFirst().first) else {
                    throw Obstacle("it has `.` for any character; write `\\.` if it means a dot")
                }
                differences.append("the `.` at the end of a sentence matches only a dot")
            }
            octets.append(octet)
        }
        let words = octets.text.lowercased().split(whereSeparator: \.isWhitespace)
        if let first = words.first, first.utf8.allSatisfy({ $0.isDigit || $0 == 0x2E }),
            first.utf8.count(where: { $0 == 0x2E }) < 3, first.count <= 8,
            first.first == "4" || first.first == "5"
        {
            throw Obstacle("it begins with a part of a reply code, and a rule needs whole codes")
        }
        let phrase = words.joined(separator: " ")
        guard phrase.isPlainText else { throw Obstacle("it has a control character, or is too long") }
        return phrase
    }
}
