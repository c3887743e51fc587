import COpenSSL

/// SHA-1, only for protocols that use it as a lookup key. It does not resist collisions.
package enum SHA1 {
    package static func digest(of octets: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 20)
        let done = EVP_Digest(octets, octets.count, &digest, nil, EVP_sha1(), nil)
        precondition(done == 1, "OpenSSL offers no SHA-1")
        return digest
    }
}
