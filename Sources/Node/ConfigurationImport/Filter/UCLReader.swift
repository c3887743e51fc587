import MailValues

/// A key of rspamd's configuration with its values. An array and a repeated key both give several values.
struct UCLSetting {
    var path: [String]
    var values: [String]
    var place: Place

    var value: String? { values.count == 1 ? values[0] : nil }
    var origin: FilterDraft.Origin { .init(place, path.joined(separator: ".")) }
}

/// Reads UCL as a flat list. A macro such as `.include` becomes a setting of that name, and is not run.
struct UCLReader {
    private let file: SourceFile
    private let octets: [UInt8]
    private var rest: ArraySlice<UInt8>
    private var counted = (index: 0, line: 1)
    private var settings: [UCLSetting] = []
    private var indexes: [[String]: Int] = [:]
    private var count = 0

    static func settings(in file: SourceFile) throws(ImportError) -> [UCLSetting] {
        let octets = try file.text().octets
        var reader = UCLReader(file: file, octets: octets)
        try reader.skipSpace()
        let hasBraces = reader.rest.skip("{")
        try reader.members(of: [], hasBraces: hasBraces, depth: 0)
        try reader.skipSpace()
        guard reader.rest.isEmpty else { throw reader.problem("there is text behind the last `}`") }
        return reader.settings
    }

    private init(file: SourceFile, octets: [UInt8]) {
        (self.file, self.octets, rest) = (file, octets, octets[...])
    }

    private mutating func place() -> Place {
        let index = octets.count - rest.count
        counted = (index, counted.line + octets[counted.index..<index].count { $0 == 0x0A })
        return file.place(counted.line)
    }

    private mutating func problem(_ cause: String) -> ImportError {
        ImportError(place(), "\(cause); check the file with `rspamadm configtest`")
    }

    /// Skips blanks, comments and `separators`.
    private mutating func skipSpace(and separators: String = "") throws(ImportError) {
        while true {
            _ = rest.take { $0.isBlank || $0.isOne(of: separators) }
            if rest.skip("#") {
                _ = rest.take { $0 != 0x0A }
                continue
            }
            guard rest.skip("/*") else { return }
            var depth = 1
            while depth > 0 {
                guard !rest.isEmpty else { throw problem("a comment does not end") }
                if rest.skip("/*") {
                    depth += 1
                } else if rest.skip("*/") {
                    depth -= 1
                } else {
                    rest.removeFirst()
                }
            }
        }
    }

    private mutating func members(of path: [String], hasBraces: Bool, depth: Int) throws(ImportError) {
        while true {
            try skipSpace(and: ",;")
            if hasBraces ? rest.skip("}") : rest.isEmpty { return }
            guard !rest.isEmpty else { throw problem("a `}` is missing") }
            let place = place()
            var keys = [try key()]
            let isMacro = keys[0].hasPrefix(".")
            if isMacro, rest.first == 0x28, rest.takeGroup(0x28, 0x29) == nil {
                throw problem("a `)` is missing")
            }
            try skipSpace()
            if !rest.skip("=") && !rest.skip(":") && !isMacro {
                while keys.count <= ImportLimits.nesting, hasFurtherKey {
                    keys.append(try key())
                    try skipSpace()
                }
            }
            try value(
                of: isMacro ? [keys[0], "\(count)"] : path + keys, at: place, depth: depth + keys.count)
        }
    }

    /// In `group "name" {`, the words before the brace are nested keys.
    private var hasFurtherKey: Bool {
        guard rest.first?.isOne(of: "{[") == false else { return false }
        return rest.first { $0.isOne(of: ",;\n{[") }?.isOne(of: "{[") == true
    }

    private mutating func key() throws(ImportError) -> String {
        let key = try quoted() ?? rest.take { $0.isAlphanumeric || $0.isOne(of: "_-./") || $0 >= 0x80 }.text
        guard (1...ImportLimits.keyOctets).contains(key.utf8.count) else {
            throw problem("a key is missing, or longer than \(ImportLimits.keyOctets) octets")
        }
        return key
    }

    private mutating func value(of path: [String], at place: Place, depth: Int) throws(ImportError) {
        count += 1
        guard depth <= ImportLimits.nesting, count <= ImportLimits.filterSettings else {
            throw ImportError(
                place,
                "the file has more than \(ImportLimits.nesting) levels or \(ImportLimits.filterSettings) values; simplify it"
            )
        }
        try skipSpace()
        let before = count
        if rest.skip("{") {
            try members(of: path, hasBraces: true, depth: depth)
        } else if rest.skip("[") {
            try skipSpace()
            while !rest.skip("]") {
                try value(of: path, at: place, depth: depth + 1)
                try skipSpace(and: ",;")
            }
        } else {
            var text = try quoted()
            if text == nil { text = try heredoc() }
            if let text { store([text], path, place) } else { store([try unquoted()], path, place) }
            _ = rest.take { $0.isOne(of: " \t") }
            guard rest.first?.isOne(of: "\n,;#/}]") != false else { throw problem("a `;` is missing") }
            return
        }
        if count == before { store([], path, place) }
    }

    private mutating func store(_ values: [String], _ path: [String], _ place: Place) {
        if let index = indexes[path] { return settings[index].values += values }
        indexes[path] = settings.count
        settings.append(UCLSetting(path: path, values: values, place: place))
    }

    private mutating func quoted() throws(ImportError) -> String? {
        guard let quote = rest.first, quote.isOne(of: "\"'") else { return nil }
        rest.removeFirst()
        var text: [UInt8] = []
        while let octet = rest.first, octet != 0x0A || quote == 0x27 {
            rest.removeFirst()
            if octet == quote { return text[...].text }
            // Other escapes keep their backslash, so that such a value is no valid address or number.
            let isEscape =
                octet == 0x5C
                && rest.first.map { $0 == quote || quote == 0x22 && $0.isOne(of: "\\/") } == true
            text.append(isEscape ? rest.removeFirst() : octet)
        }
        throw problem("a quoted text does not end")
    }

    private mutating func heredoc() throws(ImportError) -> String? {
        var body = rest
        guard body.skip("<<") else { return nil }
        let mark = body.take { (0x41...0x5A).contains($0) }
        guard !mark.isEmpty, body.first == 0x0A else { return nil }
        let start = body.startIndex
        while body.skip("\n") {
            let line = body.take { $0 != 0x0A }
            guard line.prefix(while: { !$0.isOne(of: ";,") }) == mark else { continue }
            rest = octets[(line.startIndex + mark.count)...]
            return octets[start..<line.startIndex].dropFirst().dropLast().text
        }
        throw problem("a heredoc does not end")
    }

    /// Brackets that the value opens belong to it, as in `${DBDIR}/a.map`.
    private mutating func unquoted() throws(ImportError) -> String {
        let start = rest
        var depth = 0
        while let octet = rest.first, !octet.isOne(of: "\n,;#"), !rest.starts(with: "/*".utf8) {
            if octet.isOne(of: "{[") { depth += 1 } else if octet.isOne(of: "}]") { depth -= 1 }
            if depth < 0 { break }
            rest.removeFirst()
        }
        let text = start.dropLast(rest.count).trimmed
        guard !text.isEmpty else { throw problem("a value or a `]` is missing") }
        return text.text
    }
}
