internal import COpenSSL

/// A public key that verifies RSASSA-PKCS1-v1_5 signatures with SHA-256 (RFC 8017 §8.2).
package final class RSAPublicKey {
    /// Bits of the modulus. The sender chooses the key, and the cost grows with the square of its size.
    package static let bitsMost = 8192

    private let raw: OpaquePointer

    /// Parses a SubjectPublicKeyInfo or a bare RSAPublicKey (RFC 8017 §A.1.1). Both are found in DNS.
    ///
    /// Returns nil for other key types, for more than `bitsMost`, and for an exponent below 3 or above 64 bits.
    package init?(der: [UInt8]) {
        defer { ERR_clear_error() }  // the error queue belongs to the thread, and TLS reads it
        guard let key = Self.parse(der) else { return nil }
        var exponent = 0
        guard EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA, EVP_PKEY_get_bits(key) <= Self.bitsMost,
            EVP_PKEY_get_size_t_param(key, "e", &exponent) == 1, UInt(bitPattern: exponent) >= 3
        else {
            EVP_PKEY_free(key)
            return nil
        }
        raw = key
    }

    deinit { EVP_PKEY_free(raw) }

    package var bitCount: Int { Int(EVP_PKEY_get_bits(raw)) }

    package func verify(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        guard let context = EVP_MD_CTX_new() else { fatalError("no memory for a signature") }
        defer {
            EVP_MD_CTX_free(context)
            ERR_clear_error()
        }
        return EVP_DigestVerifyInit(context, nil, EVP_sha256(), nil, raw) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }

    private static func parse(_ der: [UInt8]) -> OpaquePointer? {
        guard !der.isEmpty else { return nil }
        let bare = (RSAKeyInfo.unwrap(der) ?? der).withUnsafeBufferPointer { octets in
            var position = octets.baseAddress
            return d2i_PublicKey(EVP_PKEY_RSA, nil, &position, octets.count)
        }
        if let bare { return bare }
        // The general decoder is slow, but it also reads unusual encodings.
        return der.withUnsafeBufferPointer { octets in
            var position = octets.baseAddress
            return d2i_PUBKEY(nil, &position, octets.count)
        }
    }
}
