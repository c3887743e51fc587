import COpenSSL

/// SHA-1, only for protocols that prescribe it. It does not resist collisions.
package enum SHA1 {
    package static func digest(of octets: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 20)
        let done = EVP_Digest(octets, octets.count, &digest, nil, EVP_sha1(), nil)
        precondition(done == 1, "OpenSSL offers no SHA-1")
        return digest
    }

    /// HMAC (RFC 2104), which does not depend on resistance to collisions.
    package static func code(of octets: [UInt8], key: [UInt8]) -> [UInt8] {
        precondition(!key.isEmpty, "a secret has some octets")
        var code = [UInt8](repeating: 0, count: 20)
        let done = HMAC(EVP_sha1(), key, CInt(key.count), octets, octets.count, &code, nil) != nil
        precondition(done, "OpenSSL offers no HMAC with SHA-1")
        return code
    }
}
