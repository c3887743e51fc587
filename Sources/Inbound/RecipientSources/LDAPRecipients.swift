import Intake
import LDAPClient
import RoutingPolicy
import Synchronization

/// Recipients in a directory, found by the preset of its kind or by the operator's filter.
final class LDAPRecipients: RecipientServer {
    /// How long one readable address shows that the account may read addresses.
    private static let proofLife = Duration.seconds(10)
    /// Entries with the same address, of which some may be disabled.
    private static let ownersMost = 100
    private static let (flags, mailboxType) = ("userAccountControl", "msExchRecipientTypeDetails")

    let mayAcceptEverybody = false
    var name: String { "the directory \(directory)" }
    private let directory: String
    private let directories: LDAPDirectories
    private let filter: String?
    private let acceptsDisabled: Bool
    private let proof = Mutex<(settings: LDAPSettings, at: ContinuousClock.Instant)?>(nil)

    init(
        _ directory: String, in directories: LDAPDirectories, filter: String? = nil,
        acceptsDisabled: Bool = false
    ) {
        (self.directory, self.directories) = (directory, directories)
        (self.filter, self.acceptsDisabled) = (filter, acceptsDisabled)
    }

    func ask(_ address: LookupAddress) async -> ServerAnswer {
        guard let client = directories[directory] else { return .failed("it is not configured") }
        do {
            let exists = try await has(address, client)
            return .exists(exists)
        } catch { return .failed(error.description) }
    }

    func list(_ receive: ([LookupAddress]) -> Void) async -> String? {
        guard filter == nil, let client = directories[directory] else { return nil }
        let kind = client.settings.kind
        do {
            let isWhole = try await client.list(
                Self.anyAddress(kind), attributes: Self.attributes(kind), limit: RecipientCache.knownMost
            ) { receive($0.flatMap { recipients(in: $0, kind) }) }
            return isWhole ? nil : "a size limit has cut the list"
        } catch { return error.description }
    }

    func recipients(in entry: LDAPEntry, _ kind: LDAPSettings.Kind) -> [LookupAddress] {
        let isDisabled = entry[Self.flags].contains { (Int($0) ?? 0) & 2 != 0 }
        // Exchange disables the account of every shared, room and linked mailbox. These two types are a person's.
        let isPerson = entry[Self.mailboxType].allSatisfy(["1", "2147483648"].contains)
        if isDisabled && isPerson && !acceptsDisabled { return [] }
        return entry.addresses(of: kind).compactMap { LookupAddress($0) }
    }

    private func has(_ address: LookupAddress, _ client: LDAPClient) async throws(LDAPFailure) -> Bool {
        if let filter {
            return try await !client.search(
                LDAPFilter(filter, address.placeholders), attributes: [], limit: 1
            ).isEmpty
        }
        let kind = client.settings.kind
        let entries = try await client.search(
            .any(kind.addressAttributes.map { .equal($0.name, $0.prefix + address.description) }),
            attributes: Self.attributes(kind), limit: Self.ownersMost)
        // The server's comparison also ignores spaces.
        if entries.contains(where: { recipients(in: $0, kind).contains(address) }) { return true }
        try await proveAccess(client)
        return false
    }

    /// To an account without rights, a directory looks empty. That must not refuse every recipient with 550.
    private func proveAccess(_ client: LDAPClient) async throws(LDAPFailure) {
        let settings = client.settings
        if let last = proof.withLock({ $0 }), last.settings == settings, last.at + Self.proofLife > .now {
            return
        }
        let some = try await client.search(
            Self.anyAddress(settings.kind), attributes: settings.addressAttributes, limit: 1)
        guard some.contains(where: { entry in settings.addressAttributes.contains { !entry[$0].isEmpty } })
        else {
            throw LDAPFailure("it shows no mail address at all; check `base` and the rights of `user`")
        }
        proof.withLock { $0 = (settings, .now) }
    }

    private static func anyAddress(_ kind: LDAPSettings.Kind) -> LDAPFilter {
        .any(kind.addressAttributes.map { LDAPFilter("\($0.name)=*") })
    }

    private static func attributes(_ kind: LDAPSettings.Kind) -> [String] {
        kind.addressAttributes.map(\.name) + (kind == .activeDirectory ? [flags, mailboxType] : [])
    }
}
