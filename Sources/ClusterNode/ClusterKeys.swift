package import Cryptography
import GossipTransport
package import HostSystem

/// A node's secret keys in its data directory: its identity key and its link keys.
package struct ClusterKeys: Sendable {
    private let identityFile: KeyStore
    private let linkFile: KeyStore
    /// The new link key during a rotation.
    private let nextFile: KeyStore

    package init(folder: String) {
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

    private static func pair(_ file: KeyStore) throws -> LinkKeyPair {
        guard let pair = LinkKeyPair(secret: try file.loadSecret()) else {
            throw KeyStoreError.malformed(file: file.path, .notAKey)
        }
        return pair
    }
}
