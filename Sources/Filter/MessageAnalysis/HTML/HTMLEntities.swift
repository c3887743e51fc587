import Charsets

/// Decodes character references such as `&amp;` and `&#x41;`.
enum HTMLEntities {
    /// The length of the longest name that browsers accept without a semicolon.
    private static let bareNameLongest = 6

    /// The reference whose ampersand is at `start`, and the index after it.
    static func read(
        _ text: [UInt8], at start: Int, isInAttribute: Bool
    ) -> (scalar: Unicode.Scalar, end: Int)? {
        if text.at(start + 1) == "#" { return readNumber(text, at: start + 2) }
        let end = text.skip(from: start + 1) { $0.isLetterOrDigit }
        if text.at(end) == ";", let scalar = names[text.key(start + 1..<end, keepsCase: true)] {
            return (scalar, end + 1)
        }
        for stop in stride(from: min(end, start + 1 + bareNameLongest), to: start + 2, by: -1) {
            // `&copy=1` in a URL is a parameter.
            if isInAttribute, stop < end || text.at(stop) == "=" { return nil }
            if let scalar = names[text.key(start + 1..<stop, keepsCase: true)],
                (0xA0...0xFF).contains(scalar.value) || "&<>\"".unicodeScalars.contains(scalar)
            {
                return (scalar, stop)
            }
        }
        return nil
    }

    /// The decoded value of an attribute.
    static func attribute(_ text: [UInt8], _ range: Range<Int>) -> ArraySlice<UInt8> {
        let value = text[range]
        var decoded: [UInt8] = []
        var (copied, index) = (range.lowerBound, range.lowerBound)
        while case let start = value.find("&", from: index), start < range.upperBound {
            index = start + 1
            guard let entity = read(text, at: start, isInAttribute: true) else { continue }
            decoded.reserveCapacity(range.count)
            decoded += text[copied..<start]
            UTF8.encode(entity.scalar) { decoded.append($0) }
            copied = entity.end
        }
        guard !decoded.isEmpty else { return value }
        decoded += value[copied...]
        return decoded[...]
    }

    private static func readNumber(_ text: [UInt8], at index: Int) -> (scalar: Unicode.Scalar, end: Int)? {
        let (start, radix) = text.has("x", at: index) ? (index + 1, 16) : (index, 10)
        let end = text.skip(from: start) { $0.hexValue ?? radix < radix }
        guard end > start else { return nil }
        let scalar = text[start..<end].number(radix: radix).flatMap {
            UInt8(exactly: $0).map(Charset.western) ?? Unicode.Scalar($0)
        }
        return (scalar ?? "\u{FFFD}", text.at(end) == ";" ? end + 1 : end)
    }

    /// Letters, punctuation and invisible characters. A number is the code of the next name; later names count up.
    private static let names: Keywords<Unicode.Scalar> = {
        let table = """
            9 Tab NewLine 33 excl quot 34 QUOT num dollar percnt amp 38 AMP apos lpar rpar ast 42 midast
            plus comma 46 period sol 58 colon semi lt 60 LT equals gt 62 GT quest commat 91 lbrack 91 lsqb
            bsol rbrack 93 rsqb Hat lowbar 95 UnderBar DiacriticalGrave 96 grave 123 lbrace 123 lcub verbar
            124 vert 124 VerticalLine rbrace 125 rcub 160 nbsp iexcl cent pound curren yen brvbar sect uml
            copy ordf laquo not shy reg macr deg plusmn sup2 sup3 acute micro para middot cedil sup1 ordm
            raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil Egrave
            Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times
            Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde auml aring aelig
            ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute ocirc otilde
            ouml divide oslash ugrave uacute ucirc uuml yacute thorn yuml 338 OElig oelig 352 Scaron scaron
            376 Yuml 402 fnof 710 circ 732 tilde 913 Alpha Beta Gamma Delta Epsilon Zeta Eta Theta Iota
            Kappa Lambda Mu Nu Xi Omicron Pi Rho 931 Sigma Tau Upsilon Phi Chi Psi Omega 945 alpha beta
            gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigmaf sigma tau
            upsilon phi chi psi omega 977 thetasym upsih 982 piv 1072 acy bcy vcy gcy dcy iecy zhcy zcy icy
            jcy kcy lcy mcy ncy ocy pcy rcy scy tcy ucy fcy khcy tscy chcy shcy shchcy hardcy ycy softcy ecy
            yucy yacy 8194 ensp emsp 8199 numsp 8201 thinsp hairsp 8202 VeryThinSpace ZeroWidthSpace zwnj
            zwj lrm rlm dash 8208 hyphen 8211 ndash mdash 8216 lsquo rsquo sbquo 8220 ldquo rdquo bdquo 8224
            dagger Dagger bull 8230 hellip 8240 permil 8242 prime Prime 8249 lsaquo rsaquo 8254 oline 8260
            frasl 8288 NoBreak 8290 InvisibleTimes 8290 it ic 8291 InvisibleComma 8364 euro 8465 image 8472
            weierp 8476 real 8482 trade 8501 alefsym 8592 larr uarr rarr darr harr 9829 hearts
            """
        var rows: [(String, Unicode.Scalar)] = []
        var code = 0
        for word in table.split(whereSeparator: \.isWhitespace) {
            if Int(word) == nil, let scalar = Unicode.Scalar(code) { rows.append((String(word), scalar)) }
            code = Int(word) ?? code + 1
        }
        return Keywords(rows)
    }()
}
