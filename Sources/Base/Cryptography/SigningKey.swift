internal import COpenSSL
import MailValues
import Synchronization

/// A private RSA or Ed25519 key in the file formats of other mail software.
///
/// It never changes, and any thread may sign with it, each with a context of its own (openssl-threads(7)).
package final class SigningKey: @unchecked Sendable {
    package enum Algorithm: String, Sendable, CaseIterable { case rsa, ed25519 }

    package enum Problem: Error, Equatable, CustomStringConvertible {
        case notAKey, publicKey, encrypted, otherAlgorithm

        package var description: String {
            switch self {
            case .notAKey: "contains no private key in PEM format"
            case .publicKey: "contains a public key or a DNS record; use the file with the private key"
            case .encrypted: "is protected by a password; remove it with: openssl pkey -in OLD -out NEW"
            case .otherAlgorithm: "contains a key that is neither RSA nor Ed25519"
            }
        }
    }

    package static let fileOctetsLongest = 64 * 1024

    package let algorithm: Algorithm
    /// For RSA a SubjectPublicKeyInfo, for Ed25519 the 32 octets.
    package let publicKey: [UInt8]
    private let isConsistent: Bool
    private let raw: OpaquePointer
    /// RSA contexts that are set up and not in use. Setting one up looks up algorithms by name, under a global lock.
    private let idleContexts = Mutex<[RSAContext]>([])

    private init(owning raw: OpaquePointer, _ algorithm: Algorithm) {
        self.raw = raw
        self.algorithm = algorithm
        switch algorithm {
        case .rsa:
            let numbers = RSANumbers(of: raw)
            (publicKey, isConsistent) = (numbers.publicKey, numbers.areConsistent)
        case .ed25519:
            var count = Ed25519.publicKeyOctets
            var octets = [UInt8](repeating: 0, count: count)
            isConsistent = EVP_PKEY_get_raw_public_key(raw, &octets, &count) == 1
            publicKey = octets
        }
    }

    deinit { EVP_PKEY_free(raw) }

    /// Reads PEM (PKCS #1 or #8), or an Ed25519 key in bare base64, as rspamd and dkimpy write it.
    package static func read(_ file: [UInt8]) throws(Problem) -> SigningKey {
        defer { ERR_clear_error() }  // the error queue belongs to the thread, and TLS reads it
        let octets = FileText.unwrapped(file)
        guard let raw = PrivateKeyDecoder.key(inPEM: octets) ?? parseSeed(octets) else {
            let text = String(decoding: octets, as: UTF8.self)
            if text.contains("ENCRYPTED") { throw .encrypted }
            throw text.contains("PUBLIC KEY") || text.contains("DKIM1") ? .publicKey : .notAKey
        }
        switch EVP_PKEY_get_base_id(raw) {
        case EVP_PKEY_RSA: return SigningKey(owning: raw, .rsa)
        case EVP_PKEY_ED25519: return SigningKey(owning: raw, .ed25519)
        default:
            EVP_PKEY_free(raw)
            throw .otherAlgorithm
        }
    }

    /// - Parameter bits: the size of an RSA key.
    package static func generate(_ algorithm: Algorithm, bits: Int = 2048) -> SigningKey {
        let context = EVP_PKEY_CTX_new_from_name(nil, algorithm == .rsa ? "RSA" : "ED25519", nil)
        defer { EVP_PKEY_CTX_free(context) }
        var raw: OpaquePointer?
        guard EVP_PKEY_keygen_init(context) == 1,
            algorithm != .rsa || EVP_PKEY_CTX_set_rsa_keygen_bits(context, CInt(bits)) == 1,
            EVP_PKEY_generate(context, &raw) == 1, let raw
        else { fatalError("OpenSSL cannot generate this key") }
        return SigningKey(owning: raw, algorithm)
    }

    package var bitCount: Int { Int(EVP_PKEY_get_bits(raw)) }

    /// Whether `publicKey` verifies its signatures.
    ///
    /// Only a damaged key is tried out, because the first signature of an RSA key takes milliseconds.
    package var isUsable: Bool {
        isConsistent || sign([0]).flatMap { RSAPublicKey(der: publicKey)?.verify($0, of: [0]) } == true
    }

    /// The private key as PKCS #8 in PEM. Secret.
    package var fileText: [UInt8] {
        guard let memory = BIO_new(BIO_s_mem()) else { fatalError("no memory for a key") }
        defer { BIO_free(memory) }
        PEM_write_bio_PrivateKey(memory, raw, nil, nil, 0, nil, nil)
        var text = [UInt8](repeating: 0, count: BIO_ctrl_pending(memory))
        BIO_read(memory, &text, CInt(text.count))
        return text
    }

    /// RSASSA-PKCS1-v1_5 with SHA-256, or pure Ed25519. Nil if OpenSSL fails, as it can with a damaged key.
    package func sign(_ message: [UInt8]) -> [UInt8]? {
        defer { ERR_clear_error() }
        var count = Int(EVP_PKEY_get_size(raw))
        var signature = [UInt8](repeating: 0, count: count)
        switch algorithm {
        case .rsa:
            guard let context = idleContexts.withLock({ $0.popLast() }) ?? RSAContext(raw),
                EVP_PKEY_sign(context.raw, &signature, &count, SHA256.digest(of: message), SHA256.sizeOctets)
                    == 1
            else { return nil }
            idleContexts.withLock { $0.append(context) }
        case .ed25519:
            guard let context = EVP_MD_CTX_new() else { fatalError("no memory for a signature") }
            defer { EVP_MD_CTX_free(context) }
            guard EVP_DigestSignInit(context, nil, nil, nil, raw) == 1,
                EVP_DigestSign(context, &signature, &count, message, message.count) == 1
            else { return nil }
        }
        return Array(signature.prefix(count))
    }

    /// It makes any number of signatures (EVP_PKEY_sign(3)), on one thread at a time.
    private final class RSAContext: @unchecked Sendable {
        let raw: OpaquePointer?

        init?(_ key: OpaquePointer) {
            raw = EVP_PKEY_CTX_new(key, nil)
            guard EVP_PKEY_sign_init(raw) == 1, EVP_PKEY_CTX_set_signature_md(raw, EVP_sha256()) == 1 else {
                return nil
            }
        }

        deinit { EVP_PKEY_CTX_free(raw) }
    }

    /// The seed alone, or followed by the public key.
    private static func parseSeed(_ text: [UInt8]) -> OpaquePointer? {
        guard let octets = Base64.decode(text.filter { $0 > 0x20 }),
            let key = Ed25519PrivateKey(seed: octets.prefix(Ed25519.seedOctets)),
            octets == key.seed || octets == key.seed + key.publicKey
        else { return nil }
        return EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, key.seed, key.seed.count)
    }
}
