internal import COpenSSL

/// Authenticated encryption without a nonce: AES-128 in SIV mode (RFC 5297). Equal input gives equal output.
package struct AESSIV: Sendable {
    private static let (keyOctets, tagOctets) = (32, 16)

    /// Fetched once. It is immutable, so any thread may use it (EVP_CIPHER_fetch(3)).
    nonisolated(unsafe) private static let cipher = EVP_CIPHER_fetch(nil, "AES-128-SIV", nil)

    private let key: [UInt8]
    private let associated: [UInt8]

    /// - Parameter associated: Is authenticated, but is no part of the output.
    package init(key: [UInt8], associated: [UInt8]) {
        precondition(key.count == Self.keyOctets && !associated.isEmpty, "AES-SIV needs its key and context")
        (self.key, self.associated) = (key, associated)
    }

    /// The tag and the encrypted text. Nil for an empty text, or if OpenSSL lacks the cipher, as in FIPS mode.
    package func seal(_ plain: [UInt8]) -> [UInt8]? {
        var tag = [UInt8](repeating: 0, count: Self.tagOctets)
        return transform(plain, tag: &tag, encrypts: true).map { tag + $0 }
    }

    /// Nil unless `seal` has written it with the same key and associated data.
    package func open(_ sealed: [UInt8]) -> [UInt8]? {
        var tag = Array(sealed.prefix(Self.tagOctets))
        return transform(Array(sealed.dropFirst(Self.tagOctets)), tag: &tag, encrypts: false)
    }

    /// In this mode, OpenSSL needs the tag before the text, and the whole text in one call.
    private func transform(_ input: [UInt8], tag: inout [UInt8], encrypts: Bool) -> [UInt8]? {
        guard !input.isEmpty, let cipher = Self.cipher, let context = EVP_CIPHER_CTX_new() else { return nil }
        defer { EVP_CIPHER_CTX_free(context) }
        var output = [UInt8](repeating: 0, count: input.count)
        var count: CInt = 0
        let tagCount = CInt(tag.count)
        guard EVP_CipherInit_ex2(context, cipher, key, nil, encrypts ? 1 : 0, nil) == 1,
            encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, tagCount, &tag) == 1,
            EVP_CipherUpdate(context, nil, &count, associated, CInt(associated.count)) == 1,
            EVP_CipherUpdate(context, &output, &count, input, CInt(input.count)) == 1,
            EVP_CipherFinal_ex(context, &output, &count) == 1,
            !encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, tagCount, &tag) == 1
        else {
            ERR_clear_error()
            return nil
        }
        return output
    }
}
