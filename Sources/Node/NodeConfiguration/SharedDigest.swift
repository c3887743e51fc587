import Cryptography
import MailValues
import Yams

/// The digest of the settings that version 0.1.0 computes, for comparison with members that run it.
///
/// Unlike `SharedSections`, it leaves out `port`, `address` and `file` in every section.
enum SharedDigest {
    /// Keys that belong to one machine. The list must stay as it is in version 0.1.0.
    private static let own: Set<String> = [
        "hostname", "address", "data-directory", "socket", "metrics", "port", "file", "event-loops",
        "hello-name",
        "source-v4", "source-v6", "own-names", "own-addresses",
    ]

    /// The first eight octets of the digest. Comments, key order and YAML style do not affect it.
    static func of(_ root: Node?) -> UInt64 {
        var digest = SHA256()
        if let root { add(root, to: &digest) }
        return UInt64(bigEndian: digest.finish().prefix(8))
    }

    private static func add(_ node: Node, to digest: inout SHA256) {
        switch node {
        case .scalar(let scalar): add("s", scalar.string, to: &digest)
        case .sequence(let sequence):
            add("l", "\(sequence.count)", to: &digest)
            for each in sequence { add(each, to: &digest) }
        case .mapping(let mapping):
            let settings = mapping.compactMap { key, value in key.string.map { ($0, value) } }
                .filter { !own.contains($0.0) }.sorted { $0.0 < $1.0 }
            add("m", "\(settings.count)", to: &digest)
            for (name, value) in settings {
                add("k", name, to: &digest)
                add(value, to: &digest)
            }
        case .alias: break
        }
    }

    /// Adds a value with its kind and length, so that different sequences give different digests.
    static func add(_ kind: String, _ text: String, to digest: inout SHA256) {
        digest.update(Array("\(kind)\(text.utf8.count):\(text)".utf8))
    }
}
