import MailValues

/// Reads TOML 1.0, and the line breaks and escapes that 1.1 adds. Of dates and times it checks only the shape.
struct TOMLReader {
    private let file: SourceFile
    private let all: [UInt8]
    var rest: ArraySlice<UInt8>
    /// Line ends are counted up to here.
    private var counted = (offset: 0, line: 1)

    static func document(in file: SourceFile) throws(ImportError) -> TOMLValue {
        let octets = try file.text().octets
        var reader = TOMLReader(file: file, all: octets, rest: octets[...])
        return try reader.document()
    }

    private init(file: SourceFile, all: [UInt8], rest: ArraySlice<UInt8>) {
        self.file = file
        self.all = all
        self.rest = rest
    }

    mutating func place() -> Place {
        counted = (rest.startIndex, counted.line + all[counted.offset..<rest.startIndex].count { $0 == 0x0A })
        return file.place(counted.line)
    }

    mutating func error(_ message: String) -> ImportError { ImportError(place(), "not TOML: " + message) }

    private mutating func document() throws(ImportError) -> TOMLValue {
        let root = TOMLValue(.table, at: place(), origin: .header)
        var (table, depth) = (root, 0)
        while true {
            skipEmptyLines()
            guard !rest.isEmpty else { return root }
            if rest.first == 0x5B {
                (table, depth) = try header(in: root)
            } else {
                try pair(in: table, depth: depth)
            }
            skipComment()
            guard rest.isEmpty || rest.skip("\n") else {
                throw error("there is more text on this line; move it to its own line")
            }
        }
    }

    private mutating func header(in root: TOMLValue) throws(ImportError) -> (TOMLValue, depth: Int) {
        let isArray = rest.skip("[[")
        if !isArray { rest.removeFirst() }
        let (parents, last) = try key(depth: 0)
        guard rest.skip(isArray ? "]]" : "]") else {
            throw error("the name of a table does not end; add the bracket")
        }
        var parent = root
        for name in parents {
            let next =
                parent[name] ?? parent.add(TOMLValue(.table, at: place(), origin: .parentOfHeader), for: name)
            guard next.origin != .inline else { throw repeated() }
            parent = next.items.last ?? next
        }
        let table = TOMLValue(.table, at: place(), origin: .header)
        if isArray {
            let array = parent[last] ?? parent.add(TOMLValue(.array, at: place(), origin: .header), for: last)
            guard array.kind == .array, array.origin == .header else { throw repeated() }
            array.items.append(table)
            return (table, parents.count + 1)
        }
        guard let existing = parent[last] else { return (parent.add(table, for: last), parents.count + 1) }
        guard existing.origin == .parentOfHeader else { throw repeated() }
        existing.origin = .header
        return (existing, parents.count + 1)
    }

    private mutating func pair(in table: TOMLValue, depth: Int) throws(ImportError) {
        let (parents, last) = try key(depth: depth)
        guard rest.skip("=") else { throw error("a key has no `=`; write `key = value`") }
        var parent = table
        for name in parents {
            parent = parent[name] ?? parent.add(TOMLValue(.table, at: place(), origin: .dottedKey), for: name)
            guard [.dottedKey, .parentOfHeader].contains(parent.origin) else { throw repeated() }
            parent.origin = .dottedKey
        }
        guard parent[last] == nil else { throw repeated() }
        skipSpaces()
        parent.add(try value(depth: depth + parents.count + 1), for: last)
    }

    private mutating func repeated() -> ImportError {
        error("this key or table is already defined; remove one")
    }

    private mutating func tooDeep() -> ImportError {
        ImportError(place(), "values are nested more than \(ImportLimits.nesting) deep; flatten them")
    }

    private mutating func key(depth: Int) throws(ImportError) -> (parents: [String], last: String) {
        var parents: [String] = []
        while true {
            guard depth + parents.count < ImportLimits.nesting else { throw tooDeep() }
            skipSpaces()
            let isQuoted = rest.first?.isOne(of: "\"'") == true
            let name =
                isQuoted
                ? try string(allowsLines: false) : rest.take { $0.isAlphanumeric || $0.isOne(of: "_-") }.text
            guard isQuoted || !name.isEmpty else { throw error("a key is missing, or needs straight quotes") }
            skipSpaces()
            guard rest.skip(".") else { return (parents, name) }
            parents.append(name)
        }
    }

    private mutating func value(depth: Int) throws(ImportError) -> TOMLValue {
        guard depth <= ImportLimits.nesting else { throw tooDeep() }
        let place = place()
        if rest.first?.isOne(of: "\"'") == true {
            return TOMLValue(.text(try string(allowsLines: true)), at: place)
        }
        guard let open = rest.first, open.isOne(of: "[{") else { return TOMLValue(try scalar(), at: place) }
        rest.removeFirst()
        let (value, close) =
            open == 0x5B ? (TOMLValue(.array, at: place), "]") : (TOMLValue(.table, at: place), "}")
        while true {
            skipEmptyLines()
            if rest.skip(close) { return value }
            if value.kind == .array {
                value.items.append(try self.value(depth: depth + 1))
            } else {
                try pair(in: value, depth: depth)
            }
            skipEmptyLines()
            if rest.skip(close) { return value }
            guard rest.skip(",") else {
                throw error("the list that begins on line \(place.line ?? 0) lacks a `,` or its `\(close)`")
            }
        }
    }

    mutating func skipSpaces() { _ = rest.take { $0 == 0x20 || $0 == 0x09 } }

    private mutating func skipComment() {
        skipSpaces()
        if rest.first == 0x23 { _ = rest.take { $0 != 0x0A } }
    }

    private mutating func skipEmptyLines() {
        repeat { skipComment() } while rest.skip("\n")
    }
}
