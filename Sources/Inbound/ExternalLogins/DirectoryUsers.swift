import Cryptography
import Intake
import LDAPClient

/// What logins need of an LDAP server.
protocol UserDirectory: Sendable {
    var settings: LDAPSettings { get }
    func search(
        _ filter: LDAPFilter, attributes: [String], limit: Int
    ) async throws(LDAPFailure) -> [LDAPEntry]
    func accepts(password: String, of name: String) async throws(LDAPFailure) -> Bool
    func groups(of entry: LDAPEntry) async throws(LDAPFailure) -> [String]
}

extension LDAPClient: UserDirectory {}

/// Finds the entry for a login name, and checks the password with a bind as that entry.
struct DirectoryUsers: Sendable {
    private static let addressAttributes = ["mail", "mailAlternateAddress", "mailLocalAddress"]
    /// In Active Directory's `userAccountControl`.
    private static let disabledFlag = 2

    let directory: any UserDirectory
    let settings: ExternalLoginSettings
    /// False saves a search where no setting names a group.
    let needsGroups: Bool

    private var isActiveDirectory: Bool { directory.settings.kind == .activeDirectory }
    private var nameAttribute: String { isActiveDirectory ? "sAMAccountName" : "uid" }

    /// Nil if the directory has no such name.
    func check(_ name: String, password: String) async -> LoginResult? {
        await find(name) { try await directory.accepts(password: password, of: $0.name) }
    }

    /// For a user that has logged in already.
    func lookUp(_ name: String) async -> LoginResult? { await find(name) { _ in true } }

    private func find(_ name: String, isProven: (LDAPEntry) async throws -> Bool) async -> LoginResult? {
        do {
            let attributes = [nameAttribute, "proxyAddresses", "userAccountControl"] + Self.addressAttributes
            let entries = try await directory.search(filter(for: name), attributes: attributes, limit: 2)
            guard let entry = entries.first else { return nil }
            let flags = entry["userAccountControl"].first.flatMap { Int($0) } ?? 0
            guard entries.count == 1, flags & Self.disabledFlag == 0, try await isProven(entry),
                let account = try await accountName(of: entry, foundAs: name)
            else { return .wrong }
            var user = ExternalUser(name: account)
            user.searchName = name
            user.senders = settings.senders(of: account, addresses: Self.addresses(of: entry))
            if needsGroups { user.groups = Set(try await directory.groups(of: entry).map(GroupName.init)) }
            let allowed = settings.ldap?.groups ?? []
            user.maySubmit = allowed.isEmpty || !user.groups.isDisjoint(with: allowed)
            return .user(user)
        } catch {
            return .unavailable
        }
    }

    /// One name for all spellings of the login. Where several domains have the same `uid`, it is the address.
    private func accountName(of entry: LDAPEntry, foundAs login: String) async throws -> PreparedName? {
        for attribute in [nameAttribute, "mail"] {
            guard let value = entry[attribute].first, let name = PreparedName(value),
                attribute == nameAttribute || value.contains("@")
            else { continue }
            let owners = try await directory.search(
                .equal(attribute, value), attributes: [attribute], limit: 2)
            if owners.count == 1 { return name }
        }
        return PreparedName(login)
    }

    private func filter(for name: String) -> LDAPFilter {
        let parts = name.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(
            String.init)
        if let template = settings.ldap?.filter {
            return LDAPFilter(template, ["s": name, "u": parts[0], "d": parts.dropFirst().first ?? ""])
        }
        guard isActiveDirectory else {
            return parts.count == 1 ? .equal("uid", name) : .any([.equal("uid", name), .equal("mail", name)])
        }
        // Windows users also write DOMAIN\name.
        let match: LDAPFilter =
            parts.count == 1
            ? .equal(nameAttribute, name.split(separator: "\\", maxSplits: 1).last.map(String.init) ?? name)
            : .any([.equal("userPrincipalName", name), .equal("mail", name)])
        return .all([.equal("objectCategory", "person"), .equal("objectClass", "user"), match])
    }

    private static func addresses(of entry: LDAPEntry) -> [String] {
        addressAttributes.flatMap { entry[$0] }
            + entry["proxyAddresses"].filter { $0.lowercased().hasPrefix("smtp:") }.map {
                String($0.dropFirst(5))
            }
    }
}
