import DNSRecords

/// The tags that DKIM-Signature, ARC-Message-Signature and ARC-Seal have in common (RFC 6376 §3.5).
struct SignatureField: Sendable {
    enum Algorithm: String {
        case rsa = "rsa-sha256"
        case ed25519 = "ed25519-sha256"

        var keyType: String { self == .rsa ? "rsa" : "ed25519" }
    }

    let tags: TagList
    let algorithm: Algorithm
    let domain: String
    let selector: String
    let signature: [UInt8]
    /// The field without the value of `b=`, as it is signed (RFC 6376 §3.7).
    let unsigned: ArraySlice<UInt8>

    init(_ field: ArraySlice<UInt8>) throws(Outcome) {
        tags = Self.tags(of: field)
        guard tags.isValid else { throw Outcome(.neutral, "the signature has a malformed or repeated tag") }
        guard let domain = tags["d"].flatMap(DNSName.fromTag) else { throw Self.invalid("d") }
        guard let selector = tags["s"].flatMap(DNSName.fromTag) else { throw Self.invalid("s") }
        guard let raw = tags.rawValues["b"], let signature = tags.base64("b"), !signature.isEmpty else {
            throw Self.invalid("b")
        }
        let name = tags["a"]?.lowercased() ?? ""
        // RFC 8301 §3.1
        guard name != "rsa-sha1" else { throw Outcome(.policy, "rsa-sha1 is no longer secure") }
        guard let algorithm = Algorithm(rawValue: name) else { throw Self.invalid("a") }
        self.algorithm = algorithm
        self.domain = domain
        self.selector = selector
        self.signature = signature
        unsigned = field[..<raw.startIndex] + field[raw.endIndex...]
    }

    var keyName: String { "\(selector)._domainkey.\(domain)" }

    func number(_ tag: String) throws(Outcome) -> Int? {
        guard let raw = tags.rawValues[tag] else { return nil }
        guard let number = raw.trimmed.decimal else { throw Self.invalid(tag) }
        return number
    }

    static func tags(of field: ArraySlice<UInt8>) -> TagList {
        TagList(field.drop { $0 != 0x3A }.dropFirst())
    }

    /// RFC 8601 §2.7.1: a signature with a syntax error is `neutral`.
    static func invalid(_ tag: String) -> Outcome {
        Outcome(.neutral, "the signature's \(tag) tag is missing or invalid")
    }
}
