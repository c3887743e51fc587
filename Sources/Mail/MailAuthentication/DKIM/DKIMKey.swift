import Cryptography

/// A public key from DNS (RFC 6376 §3.6.1).
struct DKIMKey {
    /// RFC 8301 §3.2.
    static let rsaBitsFewest = 1024
    /// TXT records of one selector that are tried. There should be only one (RFC 6376 §3.6.2.2).
    static let recordsMost = 3

    private enum Material {
        case rsa(RSAPublicKey)
        case ed25519([UInt8])
    }

    private let material: Material
    private let flags: [String]

    var isTesting: Bool { flags.contains("y") }
    var allowsSubdomains: Bool { !flags.contains("s") }

    /// Returns the key that verifies the signature of `field` over `signed` (RFC 6376 §6.1.2).
    static func verifying(
        _ field: SignatureField, over signed: [UInt8], _ dns: Lookups
    ) async throws(Outcome) -> DKIMKey {
        var outcome = Outcome(.permerror, "there is no key at \(field.keyName)")
        for record in try await dns.txt(field.keyName).prefix(recordsMost) {
            do {
                let key = try DKIMKey(record, for: field)
                if key.verify(field.signature, of: signed) { return key }
                outcome = Outcome(.fail, "a signed header field was changed, or the key does not match")
            } catch {
                if outcome.status != .fail { outcome = error }
            }
        }
        throw outcome
    }

    private init(_ record: [UInt8], for field: SignatureField) throws(Outcome) {
        func unusable(_ why: String, _ status: Outcome.Status = .permerror) -> Outcome {
            Outcome(status, "the key at \(field.keyName) \(why)")
        }
        let tags = TagList(record[...])
        let hasValidVersion = tags["v"].map { $0 == "DKIM1" && tags.firstName == "v" } ?? true
        guard tags.isValid, hasValidVersion, let octets = tags.base64("p") else {
            throw unusable("is malformed")
        }
        guard !octets.isEmpty else { throw unusable("was revoked") }
        let services = tags.list("s") ?? ["*"]
        guard services.contains("*") || services.contains("email") else { throw unusable("is not for mail") }
        let keyType = tags["k"]?.lowercased() ?? "rsa"
        guard keyType == field.algorithm.keyType, tags.list("h")?.contains("sha256") != false else {
            throw unusable("is not for \(field.algorithm.rawValue)")
        }
        flags = tags.list("t") ?? []
        switch field.algorithm {
        case .ed25519:
            guard octets.count == Ed25519.publicKeyOctets else { throw unusable("is malformed") }
            material = .ed25519(octets)
        case .rsa:
            guard let key = RSAPublicKey(der: octets) else { throw unusable("is malformed or too large") }
            guard key.bitCount >= Self.rsaBitsFewest else {
                throw unusable("has fewer than \(Self.rsaBitsFewest) bits", .policy)
            }
            material = .rsa(key)
        }
    }

    /// Ed25519 signs the digest (RFC 8463 §3).
    private func verify(_ signature: [UInt8], of signed: [UInt8]) -> Bool {
        switch material {
        case .rsa(let key): key.verify(signature, of: signed)
        case .ed25519(let key): Ed25519.verify(signature, of: SHA256.digest(of: signed), by: key)
        }
    }
}
