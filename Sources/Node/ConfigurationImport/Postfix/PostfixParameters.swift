/// The parameters of main.cf, with Postfix's defaults and its expansion of `$name`; see postconf(5).
final class PostfixParameters {
    struct Definition {
        let name: String
        let text: String
        let place: Place
    }

    /// The defaults of Postfix 3.7 that the import reads, or that values often refer to. All others count as empty.
    private static let defaults: [String: String] = {
        let table = """
            alias_maps=hash:/etc/aliases
            compatibility_level=0
            data_directory=/var/lib/postfix
            default_destination_concurrency_limit=20
            default_destination_recipient_limit=50
            default_transport=smtp
            inet_interfaces=all
            inet_protocols=all
            lmtp_tcp_port=24
            local_recipient_maps=proxy:unix:passwd.byname $alias_maps
            local_transport=local:$myhostname
            mail_name=Postfix
            mail_version=3.7
            maximal_backoff_time=4000s
            maximal_queue_lifetime=5d
            message_size_limit=10240000
            minimal_backoff_time=300s
            mydestination=$myhostname, localhost.$mydomain, localhost
            myorigin=$myhostname
            parent_domain_matches_subdomains=mynetworks,relay_domains,smtpd_access_maps
            postscreen_access_list=permit_mynetworks
            postscreen_blacklist_action=ignore
            postscreen_denylist_action=$postscreen_blacklist_action
            queue_directory=/var/spool/postfix
            relay_transport=relay
            smtp_helo_name=$myhostname
            smtp_tcp_port=smtp
            smtpd_relay_restrictions=${{$compatibility_level} <level {1} ? {} : \
            {permit_mynetworks, permit_sasl_authenticated, defer_unauth_destination}}
            smtpd_tls_eckey_file=$smtpd_tls_eccert_file
            smtpd_tls_key_file=$smtpd_tls_cert_file
            stress=
            virtual_alias_domains=$virtual_alias_maps
            virtual_alias_maps=$virtual_maps
            virtual_mailbox_domains=$virtual_mailbox_maps
            virtual_mailbox_maps=
            virtual_maps=
            virtual_transport=virtual
            """
        return Dictionary(
            uniqueKeysWithValues: table.split(separator: "\n").compactMap { String($0).cut(at: "=") })
    }()

    private let file: SourceFile
    private let machineName: String
    private let folder: String
    private var octetsLeft = ImportLimits.expansionOctets
    private var latest: [String: Definition] = [:]
    /// The values that were asked for, by the overrides that were in force.
    private var expanded: [[String: String]: [String: String]] = [:]
    private(set) var definitions: [Definition] = []
    private(set) var ignoredLine: Place?
    /// The `-o` options of the service in master.cf that is being read.
    var overrides: [String: String] = [:]
    /// The names that expanded values referred to.
    private(set) var referenced: Set<String> = []
    /// For each parameter, a name in its value that is neither set nor has a default here.
    private(set) var undefined: [String: String] = [:]
    /// The first value that could not be expanded. It was read as empty, so the import must not be used.
    private(set) var failure: ImportError?

    init(_ file: SourceFile, folder: String, machineName: String) throws(ImportError) {
        self.file = file
        self.folder = folder
        self.machineName = machineName
        for line in try LogicalLine.all(in: file) {
            let place = file.place(line.number)
            guard !line.continuesNothing else {
                ignoredLine = place
                continue
            }
            guard let (head, text) = line.octets.text.cut(at: "="), case let name = head.trimmed,
                !name.isEmpty,
                name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
            else {
                throw ImportError(
                    place,
                    "this is not `name = value` with a name in ASCII; correct the line, or indent it if it "
                        + "continues the line above")
            }
            definitions.append(Definition(name: name, text: text.trimmed, place: place))
            latest[name] = definitions.last
        }
    }

    func isSet(_ name: String) -> Bool { latest[name] != nil || overrides[name] != nil }
    func place(of name: String) -> Place { latest[name]?.place ?? file.place(nil) }
    func words(_ name: String) -> [String] { self[name].words() }
    func isOn(_ name: String) -> Bool { self[name].lowercased() == "yes" }

    subscript(name: String) -> String {
        if let value = expanded[overrides]?[name] { return value }
        do throws(Obstacle) {
            let value = try expand(raw(name)?.octets ?? [], for: name, depth: 0).trimmed.text
            expanded[overrides, default: [:]][name] = value
            return value
        } catch {
            failure = failure ?? ImportError(place(of: name), "\(name): \(error)")
            return ""
        }
    }

    private func raw(_ name: String) -> String? {
        if let text = overrides[name] ?? latest[name]?.text { return text }
        switch name {
        case "config_directory": return folder
        case "myhostname":
            return machineName.contains(".")
                ? machineName : "\(machineName).\(latest["mydomain"]?.text ?? "localdomain")"
        case "mydomain": return raw("myhostname").flatMap { ownDomain(of: $0) } ?? "localdomain"
        default: return Self.defaults[name]
        }
    }

    /// `myhostname` may refer to other names, but not to the `mydomain` that is derived from it.
    private func ownDomain(of hostname: String) -> String? {
        overrides["mydomain"] = "localdomain"
        defer { overrides["mydomain"] = nil }
        return (try? expand(hostname.octets, for: "myhostname", depth: 1))?.text.cut(at: ".")?.tail
    }

    // MARK: Expansion

    private typealias Octets = ArraySlice<UInt8>
    private static let malformed = Obstacle(
        "a `$` expression is incomplete; correct it, or write `$$` for a dollar sign")

    private func expand(_ text: Octets, for owner: String, depth: Int) throws(Obstacle) -> Octets {
        guard depth <= ImportLimits.nesting else {
            throw Obstacle(
                "it refers to itself, or through more than \(ImportLimits.nesting) names; remove the loop")
        }
        octetsLeft -= text.count + 1
        guard octetsLeft >= 0 else {
            throw Obstacle(
                "the values expand to more than \(ImportLimits.expansionOctets >> 20) MiB; shorten them")
        }
        var (rest, result): (Octets, Octets) = (text, [])
        while true {
            result += rest.take { $0 != 0x24 }
            guard rest.skip("$") else { return result }
            if rest.skip("$") {
                result.append(0x24)
                continue
            }
            let expression = rest.takeGroup() ?? rest.takeGroup(0x28, 0x29) ?? rest.take(while: Self.isInName)
            result += try expand(chosen(by: expression, owner, depth), for: owner, depth: depth + 1)
        }
    }

    private static func isInName(_ octet: UInt8) -> Bool { octet.isAlphanumeric || octet == 0x5F }

    /// The text that `name`, `name?text`, `name:text` or `{a} == {b} ? {text} : {text}` stands for.
    private func chosen(by expression: Octets, _ owner: String, _ depth: Int) throws(Obstacle) -> Octets {
        var rest = expression.drop(while: \.isBlank)
        let holds: Bool
        if rest.first == 0x7B {
            holds = try compare(&rest, owner, depth)
            if rest.trimmed.isEmpty { return holds ? "true".octets : [] }
        } else {
            let name = rest.take(while: Self.isInName).text
            guard !name.isEmpty else { throw Self.malformed }
            let value = raw(name)
            referenced.insert(name)
            if rest.trimmed.isEmpty {
                if value == nil { undefined[owner] = name }
                return value?.octets ?? []
            }
            // Postfix tests the value before it expands it.
            holds = value?.isEmpty == false
        }
        rest = rest.drop(while: \.isBlank)
        let wantsTrue = rest.skip("?")
        guard wantsTrue || rest.skip(":") else { throw Self.malformed }
        var braced = rest.drop(while: \.isBlank)
        guard let first = braced.takeGroup() else { return holds == wantsTrue ? rest : [] }
        braced = braced.drop(while: \.isBlank)
        if braced.isEmpty { return holds == wantsTrue ? first : [] }
        guard wantsTrue, braced.skip(":") else { throw Self.malformed }
        var other = braced.trimmed
        guard let second = other.takeGroup() else { return holds ? first : braced }
        guard other.isEmpty else { throw Self.malformed }
        return holds ? first : second
    }

    private func compare(_ rest: inout Octets, _ owner: String, _ depth: Int) throws(Obstacle) -> Bool {
        guard let left = rest.takeGroup() else { throw Self.malformed }
        var relation = rest.take { $0 != 0x7B }.trimmed.text
        guard let right = rest.takeGroup() else { throw Self.malformed }
        let first = try expand(left, for: owner, depth: depth + 1).text
        let second = try expand(right, for: owner, depth: depth + 1).text
        var (one, other) = (first.utf8.map(Int.init), second.utf8.map(Int.init))
        if relation.hasSuffix("level") {
            relation.removeLast("level".count)
            (one, other) = (Self.level(first), Self.level(second))
        } else if let left = first.number, let right = second.number {
            (one, other) = ([left], [right])
        }
        switch relation {
        case "==": return one == other
        case "!=": return one != other
        case "<": return one.lexicographicallyPrecedes(other)
        case "<=": return !other.lexicographicallyPrecedes(one)
        case ">": return other.lexicographicallyPrecedes(one)
        case ">=": return !one.lexicographicallyPrecedes(other)
        default: throw Self.malformed
        }
    }

    private static func level(_ text: String) -> [Int] {
        Array((text.split(separator: ".").map { Int($0) ?? 0 } + [0, 0, 0]).prefix(3))
    }
}
