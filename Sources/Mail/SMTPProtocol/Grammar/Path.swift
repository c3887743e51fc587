package import MailValues

/// What stands between `<` and `>` in MAIL and RCPT, taken apart (RFC 5321 §4.1.2, RFC 6531 §3.3).
package struct Path: Equatable, Sendable {
    /// Nil for `<>`.
    package let mailbox: Mailbox?
    /// Some octet above 127: takes the parameter SMTPUTF8.
    package let needsUTF8: Bool
    /// Where the octets between the brackets lie in what was parsed.
    package let inner: Range<Int>
    /// Behind the path, its closing bracket included.
    package let end: Int
}

/// Why a path was not one.
package enum PathError: Error, Equatable, Sendable {
    case syntax, localPartTooLong, domainTooLong, pathTooLong, notUTF8
}

extension PathError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .syntax: "the address has invalid syntax"
        case .localPartTooLong: "the part before the @ is too long"
        case .domainTooLong: "the domain is too long"
        case .pathTooLong: "the address is too long"
        case .notUTF8: "the address is not valid UTF-8"
        }
    }
}

/// Reads one path, octet after octet: no step back, no regular expression, no text made before the form is
/// known.
package struct PathParser {
    /// Octets of a domain or of a general literal (RFC 5321 §4.5.3.1.2).
    package static let domainOctets = 255
    /// Octets of a path, brackets and source route included (RFC 5321 §4.5.3.1.3).
    package static let pathOctets = 256
    /// Octets of a sender's local part: VERP and SRS put a whole address in it, and such mail is legitimate
    /// and common. RFC 5321 §4.5.3.1.1 allows 64 and asks for no limit where one can do without.
    package static let senderLocalPartOctets = 200
    /// Octets of a recipient's local part: what was a sender today is the recipient of the reply.
    package static let recipientLocalPartOctets = senderLocalPartOctets

    package enum Direction: Sendable { case reverse, forward }

    private let octets: Octets
    private var index: Int
    private var eightBit = false
    private var takesBareNames = false
    /// Without them an address ends at a space or with the line.
    private var hasBrackets = true

    /// Parses the path that begins at `start`. An address without `<` and `>` is taken as well: RFC 5321
    /// §4.1.2 wants them, and scripts and devices forget them.
    ///
    /// `takesBareNames`: a mailbox without a domain, such as `<root>`, is taken; its domain is empty. It needs its
    /// brackets, or the parameter of `MAIL FROM: SIZE=1000` would be a sender.
    package static func parse(
        _ octets: Octets, from start: Int = 0, _ direction: Direction, takesBareNames: Bool = false
    ) throws(PathError) -> Path {
        var parser = PathParser(octets: octets, index: start)
        parser.takesBareNames = takesBareNames
        return try parser.path(direction)
    }

    /// A path that `parse` refuses, as devices write it: `<Anna <a@b>>`, `<<a@b>>`, `< a@b >`. Nil for anything else.
    static func parseWrapped(_ octets: Octets, from start: Int, _ direction: Direction) -> Path? {
        func skippingSpaces(from index: Int) -> Int {
            octets[index...].firstIndex { $0 != 0x20 } ?? octets.count
        }
        guard start < octets.count, octets[start] == 0x3C else { return nil }
        var isQuoted = false
        let bracket = octets[(start + 1)...].firstIndex { octet in
            if octet == 0x22 { isQuoted.toggle() }
            return !isQuoted && (octet == 0x3C || octet == 0x3E)
        }
        guard let bracket else { return nil }
        let path =
            octets[bracket] == 0x3C
            ? try? parse(octets, from: bracket, direction)
            : try? parse(octets.part(0..<bracket), from: skippingSpaces(from: start + 1), direction)
        guard let path else { return nil }
        let close = skippingSpaces(from: path.end)
        guard close < octets.count, octets[close] == 0x3E else { return nil }
        return Path(mailbox: path.mailbox, needsUTF8: path.needsUTF8, inner: path.inner, end: close + 1)
    }

    private init(octets: Octets, index: Int) {
        self.octets = octets
        self.index = index
    }

    private var current: UInt8? { index < octets.count ? octets[index] : nil }

    private mutating func take(_ octet: UInt8) throws(PathError) {
        guard current == octet else { throw .syntax }
        index += 1
    }

    private mutating func path(_ direction: Direction) throws(PathError) -> Path {
        let start = index
        hasBrackets = current == 0x3C
        if hasBrackets {
            index += 1
            if current == 0x3E {
                guard direction == .reverse else { throw .syntax }
                index += 1
                return Path(mailbox: nil, needsUTF8: false, inner: start + 1..<start + 1, end: index)
            }
            if current == 0x40 { try sourceRoute() }
        }
        let local = try localPart(direction)
        // `MAIL FROM: AUTH=anna@example.org` has no path, and the parameter is none.
        if !hasBrackets, direction == .reverse,
            octets.part(local).hasKeywordPrefix("AUTH=") || octets.part(local).hasKeywordPrefix("ENVID=")
        {
            throw .syntax
        }
        var domain = index..<index
        if isAtEnd,
            takesBareNames && hasBrackets
                || direction == .forward && octets.part(local).isKeyword("POSTMASTER")
        {
            // RFC 5321 §4.5.1: a recipient that needs no domain.
        } else {
            try take(0x40)
            domain = try self.domain()
        }
        guard isAtEnd else { throw .syntax }
        let inner = hasBrackets ? start + 1..<index : start..<index
        if hasBrackets { index += 1 }
        guard inner.count + 2 <= Self.pathOctets else { throw .pathTooLong }
        if eightBit { try checkUTF8(octets.part(local), octets.part(domain)) }
        return Path(
            mailbox: Mailbox(checkedLocalPart: octets.part(local), checkedDomain: octets.part(domain)),
            needsUTF8: eightBit, inner: inner, end: index)
    }

    private var isAtEnd: Bool { hasBrackets ? current == 0x3E : current == nil || current == 0x20 }

    /// `@one,@two:` is read and left aside (RFC 5321 §4.1.1.3 and appendix C).
    private mutating func sourceRoute() throws(PathError) {
        while true {
            try take(0x40)
            let hop = try domain()
            if eightBit { try checkUTF8(octets.part(hop), octets.part(hop)) }
            if current == 0x3A { break }
            try take(0x2C)
        }
        index += 1
    }

    private mutating func localPart(_ direction: Direction) throws(PathError) -> Range<Int> {
        let start = index
        if current == 0x22 { try quotedString() } else { try dotString() }
        let limit = direction == .reverse ? Self.senderLocalPartOctets : Self.recipientLocalPartOctets
        guard index - start <= limit else { throw .localPartTooLong }
        return start..<index
    }

    private mutating func quotedString() throws(PathError) {
        index += 1
        while let octet = current {
            index += 1
            switch octet {
            case 0x22:
                return
            case 0x5C:
                guard let quoted = current, (0x20...0x7E).contains(quoted) else { throw .syntax }
                index += 1
            case 0x20...0x7E: break
            case 0x80...: eightBit = true
            default: throw .syntax
            }
        }
        throw .syntax
    }

    /// Atoms and dots. RFC 5321 §4.1.2 wants an atom on both sides of each dot, but telephone companies in
    /// Japan have given out `aki..mori` and `hanako.`, and no other reading of them exists.
    private mutating func dotString() throws(PathError) {
        var hasText = false
        while let octet = current {
            if octet >= 0x80 { eightBit = true } else if octet != 0x2E, !Self.isAtomText(octet) { break }
            if octet != 0x2E { hasText = true }
            index += 1
        }
        guard hasText else { throw .syntax }
    }

    private mutating func domain() throws(PathError) -> Range<Int> {
        let start = index
        var end = 0
        if current == 0x5B {
            try literal()
            end = index
        } else {
            end = try name()
        }
        guard end - start <= Self.domainOctets else { throw .domainTooLong }
        return start..<end
    }

    /// Labels of letters, digits, hyphens inside, and octets of UTF-8. Also underscores, which RFC 5321
    /// §4.1.2 does not know: names with them receive mail, and no other reading of them exists.
    ///
    /// Returns the end of the last label: the final dot of `example.net.` means the root of the DNS, and is
    /// passed over.
    private mutating func name() throws(PathError) -> Int {
        var labelStart = index
        var labelHasEightBit = false
        while true {
            let octet = current ?? 0
            if octet.isLetterOrDigit || octet == 0x5F {
                index += 1
            } else if octet >= 0x80 {
                labelHasEightBit = true
                index += 1
            } else if octet == 0x2D, index > labelStart {
                index += 1
            } else {
                guard index > labelStart, octets[index - 1] != 0x2D else { throw .syntax }
                // A U-label is longer in UTF-8 than in the DNS, so only labels of ASCII are held to 63 here.
                guard labelHasEightBit || index - labelStart <= 63 else { throw .domainTooLong }
                if labelHasEightBit { eightBit = true }
                guard octet == 0x2E else { return index }
                index += 1
                if isAtEnd { return index - 1 }
                labelStart = index
                labelHasEightBit = false
            }
        }
    }

    /// `[192.0.2.1]`, `[IPv6:…]`, `[tag:…]` (RFC 5321 §4.1.3).
    private mutating func literal() throws(PathError) {
        index += 1
        let start = index
        while let octet = current, (0x21...0x7E).contains(octet), octet != 0x5B, octet != 0x5C, octet != 0x5D
        { index += 1 }
        let inner = octets.part(start..<index)
        try take(0x5D)
        guard inner.count <= Self.domainOctets else { throw .domainTooLong }
        if inner.hasKeywordPrefix("IPV6:") {
            let address = inner.part(from: 5)
            guard address.contains(0x3A), IPAddress(String(decoding: address, as: UTF8.self)) != nil else {
                throw .syntax
            }
        } else if let colon = inner.firstIndex(of: 0x3A) {
            let tag = inner.part(0..<colon)
            guard !tag.isEmpty, tag.allSatisfy({ $0.isLetterOrDigit || $0 == 0x2D }), tag[colon - 1] != 0x2D,
                colon + 1 < inner.count
            else { throw .syntax }
        } else {
            guard IPAddress(String(decoding: inner, as: UTF8.self)) != nil else { throw .syntax }
        }
    }

    private func checkUTF8(_ local: Octets, _ domain: Octets) throws(PathError) {
        guard local.cleanText != nil, let domain = domain.cleanText else { throw .notUTF8 }
        // Dots and letters that some readers fold into ASCII would make two domains of one name (RFC 5895
        // §2).
        for scalar in domain.unicodeScalars {
            switch scalar.value {
            case 0x3002, 0xFF01...0xFF5E, 0xFF61, 0xAD, 0x200B...0x200F, 0x202A...0x202E, 0x2060,
                0x2066...0x2069, 0xFEFF:
                throw .syntax
            default: break
            }
        }
    }

    /// RFC 5322 §3.2.3.
    private static func isAtomText(_ octet: UInt8) -> Bool {
        if octet.isLetterOrDigit { return true }
        switch octet {
        case 0x21, 0x23...0x27, 0x2A, 0x2B, 0x2D, 0x2F, 0x3D, 0x3F, 0x5E...0x60, 0x7B...0x7E: return true
        default: return false
        }
    }
}
