/// An `ldap:` table; see ldap_table(5).
struct LDAPTable {
    /// The entry of `directories`, without its password.
    private(set) var directory: [YAMLEntry]
    private(set) var password: String?
    /// Finds the entries for which Postfix got a result.
    let filter: String

    /// Nil if `name` is another type of table.
    init?(_ name: String, source: PostfixImport) throws(Obstacle) {
        var rest = name.octets
        _ = rest.skip("proxy:")
        guard rest.skip("ldap:") else { return nil }
        let values = try Self.values(in: source.machine.read(rest.text))
        let (base, query) = (
            values["search_base"] ?? "", values["query_filter"] ?? "(mailacceptinggeneralid=%s)"
        )
        let bind = values["bind"]?.lowercased() ?? "yes"
        guard !base.isEmpty, !base.contains("%"), values["scope"]?.lowercased() ?? "sub" == "sub" else {
            throw Obstacle("Chappe searches the whole subtree of one fixed `search_base`")
        }
        guard bind != "sasl", values["tls_cert"] == nil else {
            throw Obstacle("Chappe logs in to LDAP only with a password")
        }
        guard query.split(separator: "%").dropFirst().allSatisfy({ "sud".contains($0.prefix(1)) }) else {
            throw Obstacle("Chappe replaces only %s, %u and %d in `query_filter`")
        }
        let results =
            [values["result_attribute"] ?? "maildrop"]
            + ["special", "terminal", "leaf"].compactMap { values[$0 + "_result_attribute"] }
        let present = results.flatMap { $0.words() }.map { "(\($0)=*)" }
        filter = "(&\(query.hasPrefix("(") ? query : "(\(query))")\(Self.any(of: present)))"

        let servers = (values["server_host"] ?? "localhost").words().map {
            $0.contains("://")
                ? $0 : "ldap://" + ($0.contains(":") ? $0 : "\($0):\(values["server_port"] ?? "389")")
        }
        directory = [YAMLEntry("servers", list: servers), YAMLEntry("base", base)]
        if values["start_tls"]?.lowercased() != "yes", servers.contains(where: { $0.hasPrefix("ldap:") }) {
            directory.append(YAMLEntry("tls", "none"))
        } else if let file = values["tls_ca_cert_file"] {
            directory.append(YAMLEntry("authorities", try source.machine.read(file).path))
        }
        if !["no", "none"].contains(bind), let user = values["bind_dn"], let secret = values["bind_pw"] {
            directory.append(YAMLEntry("user", user))
            password = secret
        }
    }

    static func any(of filters: [String]) -> String {
        filters.count == 1 ? filters[0] : "(|\(filters.joined()))"
    }

    private static func values(in file: SourceFile) throws(Obstacle) -> [String: String] {
        do {
            let pairs = try LogicalLine.all(in: file).compactMap { $0.octets.text.cut(at: "=") }
            return Dictionary(pairs.map { ($0.trimmed, $1.trimmed) }) { $1 }.filter { !$1.isEmpty }
        } catch { throw Obstacle(error.description) }
    }
}

extension PostfixImport {
    /// The `recipients` for a parameter that has only LDAP tables, and nil for one that has none.
    func recipientsInLDAP(_ parameter: String) throws(Obstacle) -> YAMLEntry? {
        let words = parameters.words(parameter)
        var tables: [LDAPTable] = []
        for word in words { tables += try LDAPTable(word, source: self).map { [$0] } ?? [] }
        guard let first = tables.first else { return nil }
        guard tables.count == words.count, tables.allSatisfy({ $0.directory == first.directory }) else {
            throw Obstacle("the recipients of a domain come from one directory, or from one list")
        }
        let name = "ldap-" + parameter.prefix { $0 != "_" }
        var settings = first.directory
        if let password = first.password {
            settings.append(YAMLEntry("password-file", try machine.storePassword(name, password)))
        }
        directories.append(YAMLEntry(name, settings))
        let filter = LDAPTable.any(of: tables.map(\.filter))
        return YAMLEntry("recipients", [YAMLEntry("ldap", name), YAMLEntry("filter", filter)])
    }
}
