internal import Cryptography
package import MailValues

/// Keeps records over a restart, and shares them with the other members. It answers from memory.
package protocol LoginRecords: Sendable {
    func record(for key: UInt64) -> (value: [UInt8], writtenAt: Timestamp)?
    func set(_ value: [UInt8], for key: UInt64)
}

/// The addresses from which each account has logged in.
///
/// An account has two records, so it cannot push out the others: its addresses, and its clients. Both are text, the newest first.
struct KnownAddresses: Sendable {
    /// One of the machines behind an address.
    struct Client: Sendable, Hashable {
        let address: IPAddress
        let helloName: String?

        fileprivate var word: ArraySlice<UInt8> {
            ArraySlice(String(KnownAddresses.key("\(address) \(helloName ?? "")"), radix: 36).utf8)
        }
    }

    static let perAccountMost = 32
    /// A full table drops its oldest records, so one that is in use is written again after this time.
    static let refreshInterval = Duration.seconds(86_400)

    /// The addresses that use SCRAM share so many records, so they cannot push out those of the accounts.
    private static let scramRecords: UInt64 = 4096

    let records: any LoginRecords

    func addresses(of account: PreparedName) -> [IPAddress] {
        Self.words(in: records.record(for: Self.key(account.text))?.value).compactMap {
            IPAddress(String(decoding: $0, as: UTF8.self))
        }
    }

    func add(_ address: IPAddress, for account: PreparedName, now: Timestamp) {
        add(ArraySlice(address.description.utf8), to: Self.key(account.text), now: now)
    }

    func has(_ client: Client, for account: PreparedName) -> Bool {
        Self.words(in: records.record(for: Self.key(ofClients: account))?.value).contains(client.word)
    }

    func add(_ client: Client, for account: PreparedName, now: Timestamp) {
        add(client.address, for: account, now: now)
        add(client.word, to: Self.key(ofClients: account), now: now)
    }

    func usesScram(_ site: String) -> Bool {
        Self.words(in: records.record(for: Self.key(ofScramUser: site))?.value).contains(
            ArraySlice(site.utf8))
    }

    func addScramUser(_ site: String, now: Timestamp) {
        add(ArraySlice(site.utf8), to: Self.key(ofScramUser: site), now: now)
    }

    private func add(_ new: ArraySlice<UInt8>, to key: UInt64, now: Timestamp) {
        let record = records.record(for: key)
        let old = Self.words(in: record?.value)
        if let record, old.contains(new), now - record.writtenAt < Self.refreshInterval { return }
        let kept = ([new] + old.filter { $0 != new }).prefix(Self.perAccountMost)
        records.set(Array(kept.joined(separator: [0x20])), for: key)
    }

    private static func words(in value: [UInt8]?) -> [ArraySlice<UInt8>] {
        value?.split(separator: 0x20, maxSplits: perAccountMost) ?? []
    }

    private static func key(ofClients account: PreparedName) -> UInt64 { key(account.text + "\0clients") }

    private static func key(ofScramUser site: String) -> UInt64 { key("\0scram \(key(site) % scramRecords)") }

    private static func key(_ text: String) -> UInt64 {
        SHA256.digest(of: Array(text.utf8)).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
