/// Expands a regular expression into its alternatives, if there are few.
struct PatternReader {
    enum Piece: Equatable {
        case octet(UInt8)
        /// `.`
        case anyCharacter
        /// `.*`
        case anything
        /// `^`
        case start

        /// `.` counts as a dot.
        var asText: UInt8? {
            switch self {
            case .octet(let octet): octet
            case .anyCharacter: 0x2E
            case .anything, .start: nil
            }
        }
    }

    typealias Branches = [[Piece]]

    var rest: ArraySlice<UInt8>

    mutating func branches() throws(Obstacle) -> Branches {
        // Rules always ignore case.
        _ = rest.skip("(?i)")
        let branches = try alternatives(depth: 0)
        guard rest.isEmpty else { throw Obstacle("it has `)` without `(`") }
        return branches
    }

    private mutating func alternatives(depth: Int) throws(Obstacle) -> Branches {
        guard depth <= ImportLimits.nesting else {
            throw Obstacle("its groups are nested more than \(ImportLimits.nesting) deep")
        }
        var all: Branches = []
        repeat {
            var branches: Branches = [[]]
            while let octet = rest.first, !octet.isOne(of: "|)") {
                let endings = try repeated(atom(depth: depth), isLastPossible: depth == 0)
                guard all.count + branches.count * endings.count <= ImportLimits.phrases else {
                    throw Self.tooMany
                }
                branches = branches.flatMap { branch in endings.map { branch + $0 } }
            }
            all += branches
            guard all.count <= ImportLimits.phrases else { throw Self.tooMany }
        } while rest.skip("|")
        return all
    }

    private static let tooMany = Obstacle("it stands for more than \(ImportLimits.phrases) phrases")

    private static func unsupported(_ syntax: String) -> Obstacle {
        Obstacle("it has \(syntax.shown), and rules match only plain phrases")
    }

    /// Applies a following `?`, `*` or `+`. A repetition changes nothing at the end of the pattern, or for a space.
    private mutating func repeated(_ atom: Branches, isLastPossible: Bool) throws(Obstacle) -> Branches {
        guard let mark = rest.first, mark.isOne(of: "?*+") else { return atom }
        rest.removeFirst()
        _ = rest.skip("?")
        if mark == 0x3F { return atom + [[]] }
        if mark == 0x2A, atom == [[.anyCharacter]] { return [[.anything]] }
        if atom == [[.octet(0x20)]] { return mark == 0x2B ? atom : atom + [[]] }
        guard isLastPossible, rest.first ?? 0x7C == 0x7C, atom != [[.anyCharacter]] else {
            throw Self.unsupported([mark][...].text)
        }
        return mark == 0x2B ? atom : [[]]
    }

    private mutating func atom(depth: Int) throws(Obstacle) -> Branches {
        let octet = rest.removeFirst()
        switch Unicode.Scalar(octet) {
        case "^": return [[.start]]
        case ".": return [[.anyCharacter]]
        case "\\": return [[.octet(try escaped())]]
        case "[": return try characterClass().map { [.octet($0)] }
        case "(":
            guard rest.skip("?:") || rest.skip("?i:") || rest.first != 0x3F else {
                throw Self.unsupported("(" + rest.prefix(2).text)
            }
            let branches = try alternatives(depth: depth + 1)
            guard rest.skip(")") else { throw Obstacle("it has `(` without `)`") }
            return branches
        case "$", "{", "*", "+", "?": throw Self.unsupported([octet][...].text)
        default:
            let continuation = octet < 0x80 ? [] : rest.take { $0 & 0xC0 == 0x80 }
            return [([octet] + continuation).map(Piece.octet)]
        }
    }

    private mutating func escaped() throws(Obstacle) -> UInt8 {
        guard let octet = rest.popFirst() else { throw Self.unsupported("\\") }
        if octet == 0x73 { return 0x20 }  // `\s`
        guard !octet.isAlphanumeric, octet < 0x80, !octet.isOne(of: "<>") else {
            throw Self.unsupported([0x5C, octet][...].text)
        }
        return octet
    }

    /// A class of single characters and ranges in ASCII, such as `[45]`.
    private mutating func characterClass() throws(Obstacle) -> [UInt8] {
        var members: [UInt8] = []
        while let octet = rest.popFirst(), octet < 0x80, !octet.isOne(of: members.isEmpty ? "[]^&~" : "[&~") {
            if octet == 0x5D { return members.withoutRepeats }
            let first = octet == 0x5C ? try escaped() : octet
            if rest.first == 0x2D, let last = rest.dropFirst().first, last != 0x5D {
                guard first <= last, last.isAlphanumeric else { break }
                rest.removeFirst(2)
                members += first...last
            } else {
                members.append(first)
            }
        }
        throw Self.unsupported("[...]")
    }
}
