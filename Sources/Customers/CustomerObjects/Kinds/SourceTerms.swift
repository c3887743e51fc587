package import MailValues
package import SMTPProtocol

/// What the fields of a source address mean.
package struct SourceTerms: Sendable {
    package let node: Domain?
    package let helloName: String?
    package let pool: String?
    package let weight: Int
    package let isFloating: Bool
    package let isInWarmUp: Bool
    package let proxy: OutboundProxy?
    /// The name in `credentials` of the login at the proxy.
    package let login: String?
    /// The address on the interface, if NAT translates it.
    package let local: IPAddress?
    private let via: String?
    private let localText: String?

    package init(_ fields: ObjectRecord.Fields) {
        (node, helloName) = (fields.text("node").map { Domain($0) }, fields.text("helloName"))
        (pool, weight) = (fields.text("pool"), fields.number("weight") ?? 1)
        (isFloating, isInWarmUp) = (fields.flag("floating"), fields.flag("warmUp"))
        (via, login) = (fields.text("via"), fields.text("credentials"))
        proxy = via.flatMap(Self.proxy)
        localText = fields.text("local")
        local = localText.flatMap { IPAddress($0) }
    }

    /// They do not repeat `via`, which may contain a password.
    ///
    /// - Parameter logins: The entries of `credentials` that have a password.
    package func problems(of address: IPAddress?, logins: Set<String>) -> [FieldProblem] {
        var all: [FieldProblem] = []
        func require(_ holds: Bool, _ field: String, _ text: String) {
            if !holds { all.append(FieldProblem(field, text)) }
        }
        require(
            via == nil || proxy != nil, "via",
            via?.contains("@") == true
                ? "must not have a password; put the login into the section `credentials`, and name it in `credentials` here"
                : "expects a proxy such as socks5://10.0.0.9:1080 or proxy-v2://10.0.0.9:2526")
        require(!isFloating || node != nil && via == nil, "floating", "needs `node`, and no `via`")
        require(
            localText == nil || local?.isV4 == address?.isV4, "local",
            "must be an IP address of the same version as the public one")
        require(
            local == nil || proxy?.kind != .socks5, "local", "has no effect with a SOCKS5 proxy; remove it")
        require(
            local?.octets.contains { $0 != 0 } != false || !isFloating && via == nil, "local",
            "must name one address, because of `floating` or `via`")
        require(pool.flatMap(ObjectName.word) == pool, "pool", "must be a name in lower case")
        require(
            (1...ChangeDraft.weightHighest).contains(weight), "weight",
            "must be from 1 to \(ChangeDraft.weightHighest)")
        guard let login else { return all }
        require(proxy?.kind == .socks5, "credentials", "needs a SOCKS5 proxy in `via`")
        require(
            logins.contains(login), "credentials",
            "must name an entry with a `password-file` in the section `credentials`")
        return all
    }

    private static func proxy(_ text: String) -> OutboundProxy? {
        let parts = text.lowercased().split(separator: "://")
        guard parts.count == 2, let kind = OutboundProxy.Kind(rawValue: String(parts[0])),
            let colon = parts[1].lastIndex(of: ":"), let port = UInt16(parts[1][colon...].dropFirst()),
            port != 0
        else { return nil }
        let host = parts[1][..<colon]
        let hasBrackets = host.first == "[" && host.last == "]"
        guard hasBrackets || !host.contains(":") else { return nil }
        return IPAddress(String(hasBrackets ? host.dropFirst().dropLast() : host)).map {
            OutboundProxy(kind, address: $0, port: port)
        }
    }
}

extension CustomerDirectory {
    package var sources: [IPAddress: SourceTerms] {
        items(of: .source).reduce(into: [:]) { all, item in
            if let address = IPAddress(item.record.name) {
                all[address] = item.value { SourceTerms($0.fields) }
            }
        }
    }
}
