/// A lookup table, read from the text file that `postmap` builds it from.
struct PostfixTable {
    enum Kind {
        /// Looked up by an exact key, which is in lower case.
        case indexed
        /// Networks; the first match counts.
        case cidr
        /// One entry, which matches every key.
        case constant
    }

    struct Entry {
        let key: String
        let value: String
        let place: Place

        var matchesEverything: Bool { ["", "0.0.0.0/0", "::/0", "[::]/0"].contains(key) }
    }

    private static let indexedTypes = ["hash", "btree", "lmdb", "cdb", "dbm", "sdbm", "texthash"]
    private static let otherTypes = [
        "ldap", "ldaps", "mysql", "pgsql", "sqlite", "mongodb", "memcache", "regexp", "pcre", "tcp",
        "socketmap", "nis",
        "nisplus", "unix", "pipemap", "unionmap", "randmap",
    ]

    private(set) var kind = Kind.indexed
    private(set) var entries: [Entry] = []
    /// The first entry for each key.
    private(set) var byKey: [String: Entry] = [:]

    /// Errors do not repeat `name`, because that of a `static:` or `inline:` table can contain a password.
    init(_ name: String, at place: Place, keyEnd: String = "", machine: PostfixMachine) throws(Obstacle) {
        let direct = name.hasPrefix("proxy:") ? String(name.dropFirst("proxy:".count)) : name
        let (type, rest) = direct.cut(at: ":") ?? ("", "")
        switch type {
        case "static":
            kind = .constant
            entries = [Entry(key: "", value: rest.withoutBraces, place: place)]
        case "inline":
            for word in rest.withoutBraces.words() {
                guard let (key, value) = word.withoutBraces.cut(at: "=") else {
                    throw Obstacle("an entry of its inline table is not `key=value`")
                }
                entries.append(Entry(key: key.trimmed.lowercased(), value: value.trimmed, place: place))
            }
        case "cidr" where rest.hasPrefix("{"):
            kind = .cidr
            entries = rest.withoutBraces.words().map { Self.entry($0.withoutBraces.octets, "", place) }
        case "cidr":
            kind = .cidr
            entries = try Self.entries(in: machine.read(rest), keyEnd: keyEnd)
        case _ where Self.indexedTypes.contains(type):
            entries = try Self.entries(in: machine.read(rest), keyEnd: keyEnd).filter { !$0.value.isEmpty }
        default:
            let table = Self.otherTypes.contains(type) ? "`\(type):` tables" : "this type of table"
            throw Obstacle("the import cannot read \(table)")
        }
        // `postmap` keeps the first entry for a key.
        var keys: Set<String> = []
        let firsts = entries.filter { keys.insert($0.key).inserted }
        byKey = Dictionary(uniqueKeysWithValues: firsts.map { ($0.key, $0) })
        if kind == .indexed { entries = firsts }
    }

    private static func entries(in file: SourceFile, keyEnd: String) throws(Obstacle) -> [Entry] {
        do {
            return try LogicalLine.all(in: file).filter { !$0.continuesNothing }.map {
                entry($0.octets, keyEnd, file.place($0.number))
            }
        } catch { throw Obstacle(error.description) }
    }

    private static func entry(_ line: ArraySlice<UInt8>, _ keyEnd: String, _ place: Place) -> Entry {
        var rest = line
        let key = rest.take { !$0.isBlank && !$0.isOne(of: keyEnd) }
        rest = rest.trimmed
        _ = rest.skip(keyEnd)
        return Entry(key: key.text.lowercased(), value: rest.trimmed.text, place: place)
    }
}
