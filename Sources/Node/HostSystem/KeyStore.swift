package import Cryptography
import Glibc
import SmallFiles

/// A key file could not be read or written. The error never includes the file's content.
package enum KeyStoreError: Error, Equatable, CustomStringConvertible {
    case failed(file: String, reason: String)
    /// Group or others may read it.
    case notPrivate(file: String, mode: UInt32)
    /// A key is never written over: what it signed could not be signed again.
    case exists(file: String)
    case malformed(file: String, KeyFileError)

    package var description: String {
        switch self {
        case .failed(let file, let reason): "\(file): \(reason)"
        case .notPrivate(let file, let mode):
            "\(file) has mode 0\(String(mode, radix: 8)): other users have access to this key; run chmod 600 on it"
        case .exists(let file): "\(file) already exists, and a key is never overwritten"
        case .malformed(let file, let error): "\(file) \(error)"
        }
    }
}

/// A secret key on disk: a node's identity, or the operator's. Its owner alone may read it.
package struct KeyStore: Sendable {
    package let path: String
    package let purpose: KeyFile.Purpose

    package init(path: String, purpose: KeyFile.Purpose) {
        self.path = path
        self.purpose = purpose
    }

    package var exists: Bool { access(path, F_OK) == 0 }

    /// A key of Ed25519.
    package func load() throws(KeyStoreError) -> Ed25519PrivateKey {
        guard let key = Ed25519PrivateKey(seed: try loadSecret()) else {
            throw .malformed(file: path, .notAKey)
        }
        return key
    }

    /// 32 octets.
    package func loadSecret() throws(KeyStoreError) -> [UInt8] {
        let text: [UInt8]
        do { text = try file.read(limitOctets: KeyFile.sizeLimitOctets, isSecret: true) } catch {
            throw failure(error)
        }
        do throws(KeyFileError) { return try KeyFile.parse(text, for: purpose) } catch {
            throw .malformed(file: path, error)
        }
    }

    /// Writes a key where none is yet: wholly or not at all, and durably.
    package func create(_ key: Ed25519PrivateKey) throws(KeyStoreError) { try create(secret: key.seed) }

    package func create(secret: [UInt8]) throws(KeyStoreError) {
        do { try file.create(with: KeyFile.text(of: secret, for: purpose)) } catch { throw failure(error) }
    }

    /// Moves this key to the place of one that is no longer valid.
    package func replace(_ old: KeyStore) throws(KeyStoreError) {
        do { try file.move(to: old.file) } catch { throw failure(error) }
    }

    package func remove() throws(KeyStoreError) {
        do { try file.remove() } catch { throw failure(error) }
    }

    private var file: SmallFile { SmallFile(path) }

    private func failure(_ error: SmallFileError) -> KeyStoreError {
        switch error {
        case .system(EEXIST): .exists(file: path)
        case .system, .locked: .failed(file: path, reason: error.description)
        case .notPrivate(let mode): .notPrivate(file: path, mode: mode)
        case .tooLong: .malformed(file: path, .notAKey)
        }
    }
}
