package import Cryptography
import Glibc
import SmallFiles

/// The account file could not be read or written.
package enum AccountStoreError: Error, Equatable, CustomStringConvertible {
    case failed(file: String, reason: String)
    /// Group or others may read it.
    case notPrivate(file: String, mode: UInt32)
    case malformed(file: String, AccountFileError)

    package var description: String {
        switch self {
        case .failed(let file, let reason): "\(file): \(reason)"
        case .notPrivate(let file, let mode):
            "\(file) has mode 0\(String(mode, radix: 8)): other users have access to it; run chmod 600 on it"
        case .malformed(let file, let error): "\(file), \(error)"
        }
    }
}

/// The account file on disk. Only its owner may read it, because weak passwords can be guessed from
/// verifiers.
package struct AccountStore: Sendable {
    package let path: String

    package init(path: String) { self.path = path }

    /// All accounts.
    package func load() throws(AccountStoreError) -> [Account] {
        let text: [UInt8]
        do { text = try SmallFile(path).read(limitOctets: AccountFile.sizeLimitOctets, isSecret: true) } catch
        { throw failure(error) }
        do throws(AccountFileError) { return try AccountFile.parse(text) } catch {
            throw .malformed(file: path, error)
        }
    }

    /// Reads, changes and saves the accounts under a lock, so that no change of another process is lost.
    ///
    /// - Parameter mayCreate: a missing file has no accounts.
    package func change(
        mayCreate: Bool = false, newOwner: Privileges.Identity? = nil,
        _ body: (inout [Account]) throws -> Void
    ) throws {
        let lock: FolderLock
        do { lock = try FolderLock(SmallFile(path).folder) } catch { throw failure(error) }
        defer { withExtendedLifetime(lock) {} }
        var accounts = mayCreate && access(path, F_OK) != 0 ? [] : try load()
        try body(&accounts)
        try save(accounts, newOwner: newOwner)
    }

    /// Puts these accounts in the place of the old ones: wholly or not at all, and durably.
    ///
    /// The file keeps its owner if we may give it away.
    ///
    /// - Parameter newOwner: whose the file is to be if there was none; nil: ours.
    package func save(
        _ accounts: [Account], newOwner: Privileges.Identity? = nil
    ) throws(AccountStoreError) {
        var old = stat()
        let owner = stat(path, &old) == 0 ? (old.st_uid, old.st_gid) : newOwner.map { ($0.user, $0.group) }
        do { try SmallFile(path).replace(with: AccountFile.text(of: accounts), owner: owner) } catch {
            throw failure(error)
        }
    }

    private func failure(_ error: SmallFileError) -> AccountStoreError {
        if case .notPrivate(let mode) = error { return .notPrivate(file: path, mode: mode) }
        return .failed(file: path, reason: error.description)
    }
}
