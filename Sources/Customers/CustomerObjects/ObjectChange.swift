package import AdminProtocol
import Cryptography
import MailValues

/// A request to add, replace or remove one object.
package struct ObjectChange: Codable, Sendable {
    package var kind: ObjectKind
    /// It has the name, and may have the tenant and the expected version.
    package var body: ObjectBody
    package var isRemoval = false
    /// A tenant or a domain is removed with all its objects.
    package var removesAll = false
    /// The object is imported together with its tenant. It may be older than a lower quota, or than a domain's removal.
    package var isRestored: Bool?
    package var isImported: Bool?
    /// See `ObjectImport.predatesProofs`.
    package var predatesProofs: Bool?
    /// The account's new verifier is of the same password as its hash, so its sessions go on.
    var isConversion: Bool?
    var move: DomainMove?
    /// In milliseconds, for a webhook that returns.
    private(set) var createdAt: Int64?

    package init(_ kind: ObjectKind, _ body: ObjectBody) { (self.kind, self.body) = (kind, body) }

    /// A webhook that returns with its secret keeps its time of creation, because its waiting events are marked with that.
    ///
    /// - Parameter replaced: The objects that a restore or a new writer has set aside on this node.
    package func recognized(
        among replaced: [ObjectRecord.Key: ObjectRecord], by author: ChangeAuthor
    ) -> ObjectChange {
        guard kind == .webhook, let name = body.text("name"), let secret = body.text("secret"),
            let record = replaced[.init(kind, name, tenant: author.tenant ?? body.text("tenant"))],
            record.fields.text("secret") == secret
        else { return self }
        var change = self
        change.createdAt = max(createdAt ?? .min, record.createdAt.milliseconds)
        return change
    }

    /// An upper bound, which costs far less than the encoding.
    package var jsonOctetsMost: Int {
        func octets(_ text: String) -> Int {
            text.utf8.reduce(3) { $0 + (ObjectName.isInWord($1) ? 1 : $1 < 0x20 ? 6 : 2) }
        }
        let withoutFields = 160
        return body.fields.reduce(withoutFields) { sum, field in
            let value =
                switch field.value {
                case .list(let list): list.reduce(3) { $0 + octets($1) }
                case .table(let table): table.reduce(3) { $0 + octets($1.key) + octets($1.value) }
                case .text, .number, .flag: octets(field.value.description)
                }
            return sum + octets(field.key) + value
        }
    }
}

/// Who asks for a change.
package struct ChangeAuthor: Codable, Sendable {
    package var name: String
    package var role: PageRole
    package var tenant: String?

    package init(name: String, role: PageRole, tenant: String?) {
        (self.name, self.role, self.tenant) = (name, role, tenant)
    }

    package init(_ caller: Caller) {
        self.init(name: caller.recordName, role: caller.role, tenant: caller.tenant?.name)
    }
}

/// A change whose form is correct, and whose slow part is done: hashing a password, or making a key.
package struct PreparedChange: Sendable {
    /// For a password that a tenant sets.
    static let passwordShortest = 8

    let change: ObjectChange
    let name: String
    /// As the request or the author gives it.
    let tenant: String?
    let version: UInt64?
    var fields: ObjectRecord.Fields
    /// For an object that lacks these fields.
    var defaults = ObjectRecord.Fields()
    /// A secret that was made for `defaults`. Only the answer shows it.
    var newSecret: String?

    var kind: ObjectKind { change.kind }
    package var key: ObjectRecord.Key { ObjectRecord.Key(kind, name, tenant: tenant) }

    package init(
        _ change: ObjectChange, by author: ChangeAuthor, in directory: CustomerDirectory
    ) throws(AdminProblem) {
        self.change = change
        try author.checkRight(to: change)
        try directory.checkIsWritable(change, by: author)
        name = try directory.name(of: change.kind, from: change.body.text("name") ?? "")
        var body = change.body
        if author.tenant != nil { body.dropRepeatedProof(isByTenant: true) }
        fields = change.move == nil ? try change.kind.outline.fields(of: body) : [:]
        let given = try change.body.text("tenant").flatMap { text throws(AdminProblem) in
            text.isEmpty ? nil : try ObjectKind.tenant.name(from: text)
        }
        guard author.tenant == nil || given ?? author.tenant == author.tenant else {
            throw AdminProblem(.forbidden, "this login belongs to \(author.tenant ?? "")")
        }
        tenant = change.kind == .tenant ? name : author.tenant ?? given
        version = if case .number(let number)? = change.body.fields["version"] { UInt64(number) } else { nil }
        guard !change.isRemoval else { return }
        // Another tenant's object must not affect the answer.
        let old = directory[key].flatMap { author.tenant ?? $0.tenant == $0.tenant ? $0.fields : nil } ?? [:]
        if change.isImported == true { try requireSecret(old) }
        switch change.kind {
        case .account: try preparePassword(old, isByTenant: author.tenant != nil)
        case .key: try prepareKey(old)
        case .token: try prepareToken()
        case .webhook where fields["secret"] == nil:
            newSecret = Webhook.secretMark + String(decoding: Base64.encode(Self.random()), as: UTF8.self)
            defaults["secret"] = [newSecret ?? ""]
        case .tenant, .source, .domain, .entry, .webhook, .mailing: break
        }
    }

    /// An import shows no new secret, and a new key would not match the `record` that is already published.
    private func requireSecret(_ old: ObjectRecord.Fields) throws(AdminProblem) {
        let names: [String] =
            switch kind {
            case .key: change.body.fields["record"] == nil ? [] : ["privateKey"]
            case .token: ["secret", "digest"]
            case .webhook: ["secret"]
            case .tenant, .source, .domain, .account, .entry, .mailing: []
            }
        guard let first = names.first, names.allSatisfy({ fields[$0] == nil && old[$0] == nil }) else {
            return
        }
        throw AdminProblem(
            .badRequest, "the \(kind.rawValue) \(name) has no `\(first)`",
            advice: "export with --secrets, or add the field")
    }

    static func random() -> [UInt8] {
        var random = SecureRandom()
        return random.octets(count: 32)
    }

    private mutating func prepareKey(_ old: ObjectRecord.Fields) throws(AdminProblem) {
        let wished = fields.text("algorithm").flatMap(SigningKey.Algorithm.init)
        func lines(_ key: SigningKey) -> [String] {
            String(decoding: key.fileText, as: UTF8.self).split(separator: "\n").map(String.init)
        }
        guard fields["privateKey"] != nil else {
            if old["privateKey"] == nil { defaults["privateKey"] = lines(.generate(wished ?? .rsa)) }
            return
        }
        let key: SigningKey
        do { key = try SigningKey.read(fields.privateKey) } catch {
            throw AdminProblem(.badRequest, "`privateKey`: \(error)")
        }
        guard key.algorithm != .rsa || (1024...4096).contains(key.bitCount), key.isUsable else {
            throw AdminProblem(.badRequest, "`privateKey` is damaged, or does not have 1024 to 4096 bits")
        }
        fields["privateKey"] = lines(key)
    }

    private mutating func prepareToken() throws(AdminProblem) {
        func digest(_ secret: String) -> [String] { [SHA256.digest(of: Array(secret.utf8)).hexDigits] }
        if let secret = fields.removeValue(forKey: "secret")?.first {
            guard secret.utf8.count >= 32, secret.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
                throw AdminProblem(
                    .badRequest, "`secret` must have at least 32 ASCII characters, and no space")
            }
            fields["digest"] = digest(secret)
        } else if fields["digest"] == nil {
            let secret = "chappe_" + Self.random().hexDigits
            (newSecret, defaults["digest"]) = (secret, digest(secret))
        }
    }
}

extension ChangeAuthor {
    /// The part of the rights that does not depend on the objects.
    fileprivate func checkRight(to change: ObjectChange) throws(AdminProblem) {
        guard role >= change.kind.writingRole else {
            throw AdminProblem(.forbidden, "this needs the role \(change.kind.writingRole.rawValue)")
        }
        guard tenant != nil,
            change.kind.isOnlyForProvider || change.kind == .domain && change.isRemoval || change.move != nil
        else { return }
        throw AdminProblem(.forbidden, "only the provider can do this")
    }
}

extension ObjectKind {
    package var writingRole: PageRole { self == .entry ? .helpDesk : .administrator }
    /// Whether no tenant can change objects of this kind.
    package var isOnlyForProvider: Bool { self == .tenant || self == .source }
}
