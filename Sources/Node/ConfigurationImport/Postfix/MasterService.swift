/// A service in master.cf; see master(5).
struct MasterService {
    var name: String
    var type: String
    var command: String
    /// `y`, `n`, or `-` for the default.
    var chroot = "n"
    /// The `-o` options.
    var overrides: [String: String] = [:]
    var place: Place

    /// What the import assumes if there is no master.cf.
    static func defaults(at place: Place) -> [MasterService] {
        [MasterService(name: "smtp", type: "inet", command: "smtpd", place: place)]
    }

    static func all(in file: SourceFile) throws(ImportError) -> [MasterService] {
        var services: [MasterService] = []
        for line in try LogicalLine.all(in: file) where !line.continuesNothing {
            var words = line.octets.text.words(separators: "")[...]
            let place = file.place(line.number)
            guard words.count >= 8 else {
                throw ImportError(
                    place,
                    "a service has fewer than 8 fields; correct the line, or indent it if it continues the line above"
                )
            }
            var service = MasterService(
                name: words[0], type: words[1], command: words[7], chroot: words[4], place: place)
            words.removeFirst(8)
            while let word = words.popFirst() {
                // Options without an argument may stand before the `o`, as in `-vo`.
                guard word.hasPrefix("-"), let (flags, attached) = word.cut(at: "o"),
                    flags.allSatisfy("-vD".contains),
                    let (name, value) = (attached.isEmpty ? words.popFirst() : attached)?.withoutBraces.cut(
                        at: "=")
                else { continue }
                service.overrides[name.trimmed] = value.trimmed
            }
            services.append(service)
        }
        // The last service with the same name and type counts.
        var seen: Set<[String]> = []
        return services.reversed().filter { seen.insert([$0.name, $0.type]).inserted }.reversed()
    }
}

extension String {
    /// A port number, or its name in /etc/services.
    var port: Int? {
        let names = [
            "smtp": 25, "submission": 587, "submissions": 465, "smtps": 465, "ssmtp": 465, "lmtp": 24,
        ]
        return (names[self] ?? number).flatMap { (1...65_535).contains($0) ? $0 : nil }
    }

    /// The parts of `host`, `host:port`, `[host]` and `[host]:port`.
    var hostAndPort: (host: String, port: String?) {
        var rest = octets
        guard let host = rest.takeGroup(0x5B, 0x5D) else {
            return cut(at: ":").map { ($0, $1) } ?? (self, nil)
        }
        return (host.text, rest.isEmpty ? nil : rest.skip(":") ? rest.text : "")
    }
}
