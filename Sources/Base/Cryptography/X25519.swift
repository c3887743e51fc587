internal import COpenSSL

/// Key agreement on Curve25519 (RFC 7748).
package enum X25519 {
    private static let keyOctets = 32

    /// The secret that the owners of both keys can compute. Hash it before you use it as a key.
    ///
    /// Nil for a key of the wrong length, and for a public key that would give only zeros (RFC 7748 §6.1).
    package static func sharedSecret(of secret: [UInt8], with publicKey: [UInt8]) -> [UInt8]? {
        let own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, secret, secret.count)
        let other = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, publicKey, publicKey.count)
        let context = own.flatMap { EVP_PKEY_CTX_new($0, nil) }
        defer {
            EVP_PKEY_CTX_free(context)
            EVP_PKEY_free(other)
            EVP_PKEY_free(own)
        }
        var (shared, count) = ([UInt8](repeating: 0, count: keyOctets), keyOctets)
        guard let context, let other, EVP_PKEY_derive_init(context) == 1,
            EVP_PKEY_derive_set_peer(context, other) == 1, EVP_PKEY_derive(context, &shared, &count) == 1
        else {
            ERR_clear_error()
            return nil
        }
        return shared
    }
}
