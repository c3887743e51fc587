import AdminProtocol
import Cryptography
import MailValues
import RoutingPolicy

/// The rows of `mailbox`, `mail_user`, `alias` and `mail_forwarding`.
extension PanelImport {
    private static let clearLabels = ["PLAIN", "CLEAR", "CLEARTEXT"]

    mutating func addMailbox(_ row: PanelTable.Row) throws {
        let (local, domain) = try parts(of: try row.address().lowercased(), row)
        let address = "\(local)@\(domain)"
        try checkIsFirst(address, row)
        guard open(domain) else { return }
        guard !["location", "thing", "group"].contains(try row.text("kind")) else {
            return warn("\(address) is a calendar resource, and is skipped")
        }
        if try row.allows(PanelTableKind.activeTitles + PanelTable.stateTitles) {
            domains[domain]?.recipients.insert(local)
        } else {
            domains[domain]?.recipients.remove(local)
            domains[domain]?.inactiveMailboxes.insert(local)
        }
        if try row.text("cc") != nil {
            warn("`cc` of \(address) is not imported; its mailbox server must send that copy")
        }
        let (secret, isEnabled) = (try secret(of: address, row), try mayLogIn(row))
        let logins = Set([address, try row.text(["login", "username"])?.lowercased() ?? address])
        // A bare `username` beside `domain` is the local part, which other domains have too.
        for name in logins.sorted() where try name != local || row.text("login") != nil {
            try checkIsFirst("the login \(name)", row)
            guard let body = account(name, for: address, secret, isEnabled: isEnabled) else { continue }
            accounts.append((ImportedObject(body, at: place), domain))
        }
    }

    private func mayLogIn(_ row: PanelTable.Row) throws -> Bool {
        // mailcow's JSON has other quotes and escapes in each kind of export.
        let attributes = PanelTable.key(of: try row.text("attributes") ?? "")
        return try row.allows(PanelTableKind.activeTitles + ["smtpactive"]) && row.flag("disablesmtp") != true
            && row.text("active") != "2" && !attributes.contains("smtpaccess0")
    }

    /// The field with the password, if there is one. Text without a scheme may be a hash, so it never becomes a password.
    private mutating func secret(
        of address: String, _ row: PanelTable.Row
    ) throws -> [String: ObjectBody.Value] {
        guard try row.text("authsource") ?? "mailcow" == "mailcow" else {
            warn("\(address) gets no password, because it logs in at an identity provider")
            return [:]
        }
        guard let text = try row.text("password").map(Self.usualForm) else { return [:] }
        let (label, rest) = PasswordHash.parts(of: text)
        if Self.clearLabels.contains(label) { return ["password": .text(String(rest))] }
        do {
            if ScramVerifier(imported: text) == nil { _ = try PasswordHash(text) }
            return ["passwordHash": .text(text)]
        } catch {
            let remedy =
                PasswordHash.isResembled(by: text) ? "set a new one" : "put {PLAIN} or its scheme before it"
            warn("\(address) gets no password, because `password` \(error); \(remedy)")
            return [:]
        }
    }

    /// Converts Courier's `{MD5RAW}`, and text in one of Dovecot's encodings, such as `{SHA512-CRYPT.B64}`.
    private static func usualForm(of password: String) -> String {
        let (label, rest) = PasswordHash.parts(of: password)
        if label == "MD5RAW" { return "{PLAIN-MD5}\(rest)" }
        let scheme = String(label.prefix { $0 != "." })
        let octets: [UInt8]? =
            switch label.dropFirst(scheme.count) {
            case ".B64", ".BASE64": Base64.decode(rest.utf8)
            case ".HEX": [UInt8](hexDigits: rest.lowercased())
            default: nil
            }
        guard let octets, let text = String(validating: octets, as: UTF8.self),
            scheme.hasSuffix("CRYPT") || clearLabels.contains(scheme) || text.hasPrefix("$1$")
        else { return password }
        return "{\(scheme)}\(text)"
    }

    private mutating func account(
        _ name: String, for address: String, _ secret: [String: ObjectBody.Value], isEnabled: Bool
    ) -> ObjectBody? {
        let stored = existing[.account]?[name]
        guard stored != nil || !secret.isEmpty else { return nil }
        var body = stored ?? ObjectBody(["name": .text(name), "version": .number(0)])
        (body.fields["verifier"], body.fields["passwordHash"]) = (nil, nil)
        // The panel's password may have been replaced here because it was stolen.
        if stored == nil || stored?.text("passwordHash") != nil {
            body.fields.merge(secret) { $1 }
        } else if !secret.isEmpty {
            keptPasswords += 1
        }
        body.fields["kind"] = .text(ObjectKind.account.rawValue)
        if stored == nil, name != address { body.fields["senders"] = .list([address]) }
        // It may have been disabled here because its password was stolen.
        if isEnabled, body.fields["disabled"] != nil {
            warn("\(name) stays disabled; enable it with `chappe account set`")
        }
        if !isEnabled, body.fields["disabled"] == nil {
            (body.fields["disabled"], body.fields["locked"]) = (.flag(true), .flag(true))
        }
        return body
    }

    mutating func addAlias(_ row: PanelTable.Row) throws {
        let source = try row.text(PanelTableKind.sourceTitles)?.lowercased() ?? ""
        let words = PanelDomain.words(of: try row.text(PanelTableKind.targetTitles) ?? "")
        let whole =
            source.hasPrefix("@") || source.hasPrefix("*@")
            ? String(source.drop { $0 != "@" }.dropFirst()) : nil
        if whole != nil, words.count == 1, words[0].first == "@" {
            return try addAliasDomain(row, whole, of: String(words[0].dropFirst()))
        }
        let (key, domain) =
            try whole == nil ? parts(of: source, row) : (PanelDomain.catchAll, domainName(whole, row))
        guard open(domain) else { return }
        // ISPConfig can have several rows for one source. Together they replace the stored alias.
        let isFirst = domains[domain]?.aliasPlaces[key] == nil
        var targets = isFirst ? [] : domains[domain]?.aliases[key] ?? []
        if try row.allows(PanelTableKind.activeTitles) {
            for target in try self.targets(words, of: source, row) where !targets.contains(target) {
                targets.append(target)
            }
        }
        domains[domain]?.aliasPlaces[key] = place
        domains[domain]?.aliases[key] = targets.isEmpty ? nil : targets
    }

    private mutating func targets(
        _ words: [String], of source: String, _ row: PanelTable.Row
    ) throws -> [String] {
        guard !words.isEmpty, try row.flag("internal") != true else {
            warn(
                "\(source) is skipped, because it \(words.isEmpty ? "has no target" : "is only for internal senders")"
            )
            return []
        }
        // PostfixAdmin's vacation address, and mailcow's addresses that discard mail or train its filter.
        let vacation = String(source.map { $0 == "@" ? "#" : $0 }) + "@"
        return try words.compactMap { word in
            if word.lowercased().hasPrefix(vacation) || word.lowercased().hasSuffix("@localhost") {
                warn("\(source) loses the target \(word), which works only on the panel's server")
                return nil
            }
            let (local, domain) = try parts(of: word, row)
            return "\(domains[domain] == nil ? local : local.lowercased())@\(domain)"
        }
    }

    private func parts(of text: String, _ row: PanelTable.Row) throws -> (String, String) {
        guard !text.contains("*"), let mailbox = AddressTarget(text)?.mailbox,
            let domain = ObjectName.domain(mailbox.domain.name)
        else {
            throw row.problem(
                "`\(text.printable(limit: 80))` is not a full address; correct or delete the row")
        }
        return (mailbox.localPart, domain)
    }
}
