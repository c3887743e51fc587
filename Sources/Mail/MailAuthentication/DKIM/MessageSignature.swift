import DNSRecords
import MailValues

/// A signature over header fields and body: DKIM-Signature or ARC-Message-Signature (RFC 6376 §6.1).
struct MessageSignature: Sendable {
    /// Seconds after `x=` in which a signature is still valid, because clocks differ (RFC 6376 §3.5).
    static let clockDriftSeconds: Int64 = 300

    let field: SignatureField
    let signedNames: [String]
    let bodyRequest: BodyHasher.Request
    private let headerForm: Canonicalization
    private let bodyDigest: [UInt8]
    private var identityIsSubdomain = false

    /// Also checks `v=` and `i=`, which ARC does not share (RFC 8617 §4.1.2).
    init(dkim octets: ArraySlice<UInt8>, now: Timestamp) throws(Outcome) {
        try self.init(SignatureField(octets), now: now)
        guard field.tags["v"] == "1" else { throw SignatureField.invalid("v") }
        guard let identity = field.tags.rawValues["i"] else { return }
        guard let at = identity.lastIndex(of: 0x40),
            let domain = DNSName.fromTag(
                ArraySlice(identity[(at + 1)...].filter { !$0.isFoldingSpace }).text),
            domain.isWithin(field.domain)
        else { throw SignatureField.invalid("i") }
        identityIsSubdomain = domain != field.domain
    }

    init(_ field: SignatureField, now: Timestamp) throws(Outcome) {
        let tags = field.tags
        guard let names = tags.list("h") else { throw SignatureField.invalid("h") }
        guard names.contains("from") else { throw Outcome(.permerror, "the From field is not signed") }
        guard let digest = tags.base64("bh") else { throw SignatureField.invalid("bh") }
        guard tags.list("q")?.contains("dns/txt") != false else { throw SignatureField.invalid("q") }
        let forms = (tags["c"] ?? "simple").split(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false
        )
        .map { Canonicalization(rawValue: $0.lowercased()) }
        guard let headerForm = forms[0], let bodyForm = forms.count == 2 ? forms[1] : .simple else {
            throw SignatureField.invalid("c")
        }
        try Self.checkExpiry(of: field, now: now)
        bodyRequest = BodyHasher.Request(form: bodyForm, lengthOctets: try field.number("l"))
        self.field = field
        self.headerForm = headerForm
        signedNames = names
        bodyDigest = digest
    }

    /// Throws unless the signature is valid. The body comes first, because it needs no DNS lookup.
    func verify(
        _ message: MessageContent, _ hashes: [BodyHasher.Request: BodyHasher.Hash], _ dns: Lookups
    ) async throws(Outcome) -> (isTesting: Bool, unsignedBodyOctets: Int) {
        guard let hash = hashes[bodyRequest] else {
            throw Outcome(.temperror, "reading the body failed or timed out")
        }
        let unsignedOctets = hash.bodyOctets - (bodyRequest.lengthOctets ?? hash.bodyOctets)
        guard hash.digest == bodyDigest, unsignedOctets >= 0 else {
            throw Outcome(.fail, "the body was changed after signing")
        }
        let signed = message.signedFields(signedNames, headerForm) + headerForm.field(field.unsigned)
        let key = try await DKIMKey.verifying(field, over: signed, dns)
        guard key.allowsSubdomains || !identityIsSubdomain else {
            throw Outcome(.permerror, "the key at \(field.keyName) is not for subdomains")
        }
        // RFC 6376 §8.15: mail programs may show the From field that is not signed.
        guard message.fields("from").count <= signedNames.count(where: { $0 == "from" }) else {
            throw Outcome(.policy, "the message has an additional From field that is not signed")
        }
        return (key.isTesting, unsignedOctets)
    }

    private static func checkExpiry(of field: SignatureField, now: Timestamp) throws(Outcome) {
        let signedAt = try field.number("t")
        guard let expiry = try field.number("x") else { return }
        if let signedAt, expiry <= signedAt { throw SignatureField.invalid("x") }
        guard now.milliseconds / 1000 - clockDriftSeconds <= Int64(expiry) else {
            throw Outcome(.policy, "the signature has expired")
        }
    }
}
