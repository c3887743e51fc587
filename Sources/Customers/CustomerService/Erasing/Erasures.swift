package import Bounces
package import CustomerObjects
package import MailValues
import Synchronization

/// Decides whether data is erased. Its `owner` is a tenant, or nil for the provider and for data that owners share.
package struct Erasures: Sendable {
    package private(set) var latest: Timestamp?
    /// Changes with each erasure.
    package private(set) var checksum: UInt64 = 0
    private(set) var keys: Set<String> = []
    private var addresses: [String: [Erasure]] = [:]
    private var tenants: [String: Erasure] = [:]
    /// Shows which domains have moved.
    let directory: CustomerDirectory?

    package init(_ all: [Erasure], in directory: CustomerDirectory? = nil) {
        self.directory = directory
        for erasure in all {
            let end = erasure.period.upperBound
            latest = max(latest ?? end, end)
            checksum &+= UInt64(truncatingIfNeeded: end.milliseconds)
            if let digest = erasure.digest {
                keys.insert(erasure.key)
                addresses[digest, default: []].append(erasure)
            } else if let tenant = erasure.tenant {
                tenants[tenant] = erasure
            }
        }
    }

    package var hasTenants: Bool { !tenants.isEmpty }

    package func time(ofTenant name: String) -> Timestamp? { tenants[name]?.period.upperBound }

    var byProvider: Erasures {
        Erasures(addresses.values.joined().filter { !$0.isByTenant } + tenants.values, in: directory)
    }

    /// The erasures of the owner and of the addresses that cover data of that time.
    func covering(_ addresses: [ListAddress], of owner: String?, at time: Timestamp) -> [Erasure] {
        var all = addresses.flatMap(erasures(of:))
        if let whole = owner.flatMap({ tenants[$0] }), covers(tenant: owner, at: time) { all.append(whole) }
        return all.filter { $0.covers(dataOf: owner, at: time) }
    }

    package func covers(tenant: String?, at time: Timestamp) -> Bool {
        tenant.flatMap { tenants[$0] }.map { time < $0.period.upperBound } ?? false
    }

    package func covers(_ address: ListAddress, of owner: String?, at time: Timestamp) -> Bool {
        erasures(of: address).contains { $0.covers(dataOf: owner, at: time) }
    }

    package func masking(_ text: [UInt8], of owner: String?, at time: Timestamp) -> [UInt8] {
        keys.isEmpty ? text : AddressText.masking(text) { covers($0, of: owner, at: time) }
    }

    package func masking(_ text: String, of owner: String?, at time: Timestamp) -> String {
        String(decoding: masking(Array(text.utf8), of: owner, at: time), as: UTF8.self)
    }

    /// Whether the text has an address that was erased for any owner.
    func hasAddress(in text: [UInt8]) -> Bool {
        !keys.isEmpty && AddressText.masking(text) { !erasures(of: $0).isEmpty } != text
    }

    /// What stands for an erased address in the suppression list. Nil for other addresses.
    package func pseudonym(of address: ListAddress) -> ListAddress? {
        erasures(of: address).first?.digest.flatMap {
            ListAddress("\($0)@\(AddressText.erasedDomain)")?.of(address.tenant)
        }
    }

    private func erasures(of address: ListAddress) -> [Erasure] {
        keys.flatMap { addresses[Erasure.digest(of: address, key: $0)] ?? [] }
    }
}

/// Follows the erasures in a node's directory.
package final class ErasureBook: Sendable {
    package let changed = Hook<Void, Void> {}
    let byName = Mutex<[String: Erasure]>([:])
    private let kept = Mutex<[Erasure]>([])
    private let index = Mutex(Erasures([]))
    private let hasAny = Atomic(false)
    private let directory: CustomerDirectory

    /// Call it before the log is read.
    init(_ directory: CustomerDirectory) {
        self.directory = directory
        directory.watch { [weak self] changes in
            self?.apply(changes.filter { ($0.new ?? $0.old)?.key.kind == Erasure.kind })
        }
    }

    /// It takes no lock, because each event of each message asks.
    package var isEmpty: Bool { !hasAny.load(ordering: .acquiring) }
    package var current: Erasures { isEmpty ? Erasures([]) : index.withLock { $0 } }

    /// These erasures apply although a restore has taken them out of the log.
    func keep(_ records: some Sequence<ObjectRecord>) {
        let erasures = records.compactMap { Erasure($0) }
        if kept.withLock({ exchange(&$0, with: erasures) }) != erasures { publish() }
    }

    private func apply(_ changes: [CustomerDirectory.Change]) {
        guard !changes.isEmpty else { return }
        byName.withLock { all in
            for (old, new) in changes { all[(new ?? old)?.key.name ?? ""] = new.flatMap { Erasure($0) } }
        }
        publish()
    }

    private func publish() {
        var all = byName.withLock { $0 }
        all.merge(kept.withLock { $0 }.map { ($0.name, $0) }) { logged, kept in
            logged.period.upperBound < kept.period.upperBound ? kept : logged
        }
        let new = Erasures(Array(all.values), in: directory)
        index.withLock { $0 = new }
        hasAny.store(new.latest != nil, ordering: .releasing)
        changed(())
    }
}
