package import Cryptography
package import MailValues

/// A node's signed statement that its store has reached a count.
///
/// The count rises while the node has mail. The node syncs it to its store first and signs it afterwards, so no crash or
/// power cut can leave the store behind a mark. If the store is behind one, it was replaced by an older copy.
package struct ProgressMark: Hashable, Sendable {
    package let node: NodeID
    package let incarnation: UInt64
    package let count: UInt64
    private let signature: [UInt8]

    private static let sizeOctets = 32 + 8 + 8 + 64

    package init(incarnation: UInt64, count: UInt64, by key: Ed25519PrivateKey, in cluster: ClusterID) {
        node = key.node
        self.incarnation = incarnation
        self.count = count
        signature = key.sign(Self.signedOctets(incarnation, count, cluster))
    }

    func isSigned(in cluster: ClusterID) -> Bool {
        Ed25519.verify(signature, of: Self.signedOctets(incarnation, count, cluster), by: node)
    }

    private static func signedOctets(_ incarnation: UInt64, _ count: UInt64, _ cluster: ClusterID) -> [UInt8]
    {
        var text = SignedText(.progress)
        text.add(cluster.octets)
        text.add(incarnation)
        text.add(count)
        return text.octets
    }

    /// The form on the wire and in the store: node, incarnation, count (both big-endian), signature.
    package var octets: [UInt8] {
        node.octets + [incarnation, count].flatMap(\.bigEndianOctets) + signature
    }

    package init?(octets: [UInt8]) {
        guard octets.count == Self.sizeOctets, let node = NodeID(octets: octets[..<32]) else { return nil }
        self.node = node
        incarnation = UInt64(bigEndian: octets[32..<40])
        count = UInt64(bigEndian: octets[40..<48])
        signature = Array(octets[48...])
    }
}
