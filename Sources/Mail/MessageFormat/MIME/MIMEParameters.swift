/// The parameters of a MIME field, decoded for display.
///
/// Unlike `ContentType`, it reads on after a syntax error, as mail programs do: a filter must see the file name that
/// the recipient will see. `MIMEWalk.Limits.fieldOctets` bounds the work.
struct MIMEParameters {
    /// By name in lower case; the first of a name counts.
    private var values: [String: [UInt8]] = [:]
    private var hasExtended = false

    init(_ field: ArraySlice<UInt8>) {
        var lexer = FieldLexer(field)
        _ = lexer.run { $0 != 0x3B }
        while lexer.take(0x3B), lexer.skipCFWS() {
            let name = String(lowering: lexer.run { $0.isTokenText })
            if lexer.skipCFWS(), lexer.take(0x3D), lexer.skipCFWS() {
                let value = Self.value(&lexer)
                if values[name] == nil { values[name] = value }
                if name.utf8.contains(0x2A) { hasExtended = true }
            }
            _ = lexer.run { $0 != 0x3B }
        }
    }

    /// Nil if the parameter is missing or empty. What `convert` returns is read as UTF-8, or else as ISO 8859-1.
    func text(_ name: String, convert: EncodedWords.Conversion = { octets, _ in octets }) -> String? {
        if !hasExtended {
            guard let value = values[name], !value.isEmpty else { return nil }
            let isPlain = value.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != 0x3D }
            if isPlain { return String(decoding: value, as: UTF8.self) }
        }
        var octets = extended(name)
        if !octets.isEmpty, let first = values["\(name)*"] ?? values["\(name)*0*"] {
            octets = convert(octets, String(lowering: first.prefix { $0 != 0x27 }))
        }
        // RFC 2047 §5 forbids encoded words here, but many mail programs write them.
        octets = EncodedWords.decoded(octets.isEmpty ? values[name] ?? [] : octets, convert: convert)
        octets.removeAll { $0 == 0 }  // so that a name in UTF-16 does not hide its extension
        guard !octets.isEmpty else { return nil }
        return String(validating: octets, as: UTF8.self)
            ?? String(decoding: octets.map { UInt16($0) }, as: UTF16.self)
    }

    /// Not decoded as text; empty if there is none.
    var boundary: [UInt8] { values["boundary"] ?? extended("boundary") }

    private static func value(_ lexer: inout FieldLexer) -> [UInt8] {
        let start = lexer
        if let quoted = lexer.quotedString() { return quoted }
        lexer = start
        let token = lexer.run { $0.isTokenText }
        // Only up to the semicolon: unclosed comments would make the cost quadratic.
        var rest = FieldLexer(lexer.run { $0 != 0x3B })
        if rest.skipCFWS(), rest.isAtEnd { return Array(token) }
        // Not quoted although it should be, or the closing quote is missing.
        lexer = start
        _ = lexer.take(0x22)
        return unfolded(lexer.run { $0 != 0x3B })
    }

    /// RFC 2231 §3, §4: `name*`, or the sections `name*0`, `name*1*`, …
    private func extended(_ name: String) -> [UInt8] {
        guard hasExtended else { return [] }
        if let value = values["\(name)*"] { return Self.percentDecoded(value, hasCharset: true) }
        var octets: [UInt8] = []
        for number in 0..<values.count {
            let encoded = values["\(name)*\(number)*"].map {
                Self.percentDecoded($0, hasCharset: number == 0)
            }
            guard let section = encoded ?? values["\(name)*\(number)"] else { break }
            octets += section
        }
        return octets
    }

    private static func percentDecoded(_ value: [UInt8], hasCharset: Bool) -> [UInt8] {
        let parts = value.split(separator: 0x27, maxSplits: 2, omittingEmptySubsequences: false)
        return EncodedWords.unescaped(hasCharset && parts.count == 3 ? parts[2] : value[...], escape: 0x25)
    }
}
