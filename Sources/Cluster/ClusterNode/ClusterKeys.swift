package import Cryptography
import GossipTransport
package import HostSystem
import MailValues
import Membership

/// A node's secret keys in its data directory: its identity key and its link keys.
package struct ClusterKeys: Sendable {
    private let folder: String
    private let identityFile: KeyStore
    private let linkFile: KeyStore
    /// The new link key during a rotation.
    private let nextFile: KeyStore

    package init(folder: String) {
        self.folder = folder
        identityFile = KeyStore(path: "\(folder)/node.key", purpose: .node)
        linkFile = KeyStore(path: "\(folder)/link.key", purpose: .link)
        nextFile = KeyStore(path: "\(folder)/link.next.key", purpose: .link)
    }

    /// Creates the key if there is none.
    package func identity() throws(KeyStoreError) -> Ed25519PrivateKey {
        if !identityFile.exists { try identityFile.create(Ed25519PrivateKey.generate()) }
        return try identityFile.load()
    }

    /// Deletes the keys, so that the node gets a new identity.
    func removeAll() throws(KeyStoreError) {
        for file in [nextFile, linkFile, identityFile] { try file.remove() }
    }

    func link() throws -> LinkKeyPair {
        if !linkFile.exists { try linkFile.create(secret: try LinkKeyPair.generate().secret) }
        return try Self.pair(linkFile)
    }

    /// Nil unless a change of keys is under way.
    func next() throws -> LinkKeyPair? { nextFile.exists ? try Self.pair(nextFile) : nil }

    func begin(_ next: LinkKeyPair) throws(KeyStoreError) { try nextFile.create(secret: next.secret) }

    /// Deletes a new link key that was never announced.
    func abandon() throws(KeyStoreError) { try nextFile.remove() }

    /// Replaces the old link key with the new one.
    func finish() throws(KeyStoreError) { try nextFile.replace(linkFile) }

    // MARK: Former clusters

    /// Sets the link key aside, so that the node uses a new one in any other cluster.
    ///
    /// The former members keep connecting. A refusal under the key that they know would look like their eviction.
    func archiveLink(of cluster: ClusterID) throws(KeyStoreError) {
        if linkFile.exists { try linkFile.replace(archive(of: cluster)) }
    }

    /// A former cluster gets the archived key, because its members accept no other for this node.
    func link(forJoining cluster: ClusterID) throws -> LinkKeyPair {
        let file = try archive(of: cluster)
        return try file.exists ? Self.pair(file) : link()
    }

    /// Makes the archived key, if there is one, the current link key.
    func restoreLink(of cluster: ClusterID) throws(KeyStoreError) {
        let file = try archive(of: cluster)
        if file.exists { try file.replace(linkFile) }
    }

    /// The name includes the node id, so that a copied machine with a new identity does not use the key.
    private func archive(of cluster: ClusterID) throws(KeyStoreError) -> KeyStore {
        let node = try identity().node.hex.prefix(12)
        return KeyStore(path: "\(folder)/link.\(cluster).\(node).key", purpose: .link)
    }

    private static func pair(_ file: KeyStore) throws -> LinkKeyPair {
        guard let pair = LinkKeyPair(secret: try file.loadSecret()) else {
            throw KeyStoreError.malformed(file: file.path, .notAKey)
        }
        return pair
    }
}
