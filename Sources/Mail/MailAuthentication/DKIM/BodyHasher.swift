import Cryptography

/// Computes the body hashes of all signatures in one pass over the body (RFC 6376 §3.7).
struct BodyHasher {
    struct Request: Hashable, Sendable {
        let form: Canonicalization
        /// The `l=` tag: how many canonical octets are hashed. Nil means all.
        let lengthOctets: Int?
    }

    struct Hash: Sendable, Equatable {
        let digest: [UInt8]
        /// The size of the whole canonical body.
        let bodyOctets: Int
    }

    private final class Running {
        let request: Request
        var digest = SHA256()
        var bodyOctets = 0

        init(_ request: Request) { self.request = request }

        func update(_ octets: ArraySlice<UInt8>) {
            digest.update(octets.prefix(max(0, (request.lengthOctets ?? .max) - bodyOctets)))
            bodyOctets += octets.count
        }
    }

    private let hashes: [Running]
    private var canonicalizers: [BodyCanonicalizer]

    init(_ requests: Set<Request>) {
        hashes = requests.map(Running.init)
        canonicalizers = Dictionary(grouping: hashes) { $0.request.form }.map { form, hashes in
            BodyCanonicalizer(form) { octets in
                for hash in hashes { hash.update(octets) }
            }
        }
    }

    mutating func update(_ piece: [UInt8]) {
        for index in canonicalizers.indices { canonicalizers[index].update(piece) }
    }

    mutating func finish() -> [Request: Hash] {
        for index in canonicalizers.indices { canonicalizers[index].finish() }
        return hashes.reduce(into: [:]) {
            $0[$1.request] = Hash(digest: $1.digest.finish(), bodyOctets: $1.bodyOctets)
        }
    }
}
