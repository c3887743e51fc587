package import AdminProtocol
package import Cryptography
import Intake
import MailValues
import RoutingPolicy

/// What accounts and tokens may do.
extension CustomerDirectory: AccountDirectory {
    struct AccountTerms: Sendable {
        /// Nil if it is disabled.
        let account: Account?
        let senders: SenderScope
        let role: PageRole?
    }

    package func hasAccount(_ name: PreparedName) -> Bool { record(.account, name.text) != nil }

    /// The name of the account that a person means, who may have written its domain in the other spelling.
    package func accountName(_ text: String) -> String {
        PreparedName(text).map { spelling(of: $0).text } ?? text
    }

    func name(of kind: ObjectKind, from text: String) throws(AdminProblem) -> String {
        let name = try kind.name(from: text)
        return kind == .account ? accountName(name) : name
    }

    /// It also finds the account of a suspended tenant, which is refused after its password is checked.
    package func login(_ name: PreparedName) -> (account: Account, since: UInt64)? {
        guard let item = item(.init(.account, name.text, tenant: nil)),
            item.record.tenant.map({ terms(ofTenant: $0) != nil }) ?? true,
            let account = terms(ofAccount: item).account
        else { return nil }
        return (account, item.since)
    }

    package func isSuspended(account name: String) -> Bool {
        record(.account, name)?.tenant.flatMap(terms(ofTenant:))?.isSuspended == true
    }

    package func isSuspended(token secret: String) -> Bool {
        token(Array(secret.utf8), now: clock())?.tenant.flatMap(terms(ofTenant:))?.isSuspended == true
    }

    package func account(forToken token: [UInt8]) -> String? {
        guard let record = self.token(token, now: clock()), let name = record.fields.text("account"),
            // A line of the token file has no tenant, and may name any account.
            self.record(.account, name)?.tenant == record.tenant
                || record.origin != nil && record.tenant == nil
        else { return nil }
        return name
    }

    /// The user of the web page with this account. Nil if it has no role.
    package func caller(account name: String) -> Caller? {
        guard let item = item(.init(.account, name, tenant: nil)) else { return nil }
        return caller(name, terms(ofAccount: item).role, of: item.record.tenant)
    }

    package func caller(token secret: String) -> Caller? {
        guard let record = token(Array(secret.utf8), now: clock()) else { return nil }
        let name = "token " + (record.tenant == nil ? record.name : record.key.name)
        var caller = caller(name, record.fields.text("role").flatMap(PageRole.init), of: record.tenant)
        caller?.token = secret
        return caller
    }

    private func caller(_ name: String, _ role: PageRole?, of tenant: String?) -> Caller? {
        guard let role, isActive(tenant) else { return nil }
        guard let tenant else { return Caller(login: name, role: role) }
        return start(ofTenant: tenant).map {
            Caller(login: name, role: role, tenant: .init(name: tenant, since: Moment($0)))
        }
    }

    /// It is found by its digest, so the time of the search says nothing about the secret.
    private func token(_ secret: [UInt8], now: Timestamp) -> ObjectRecord? {
        let digest = SHA256.digest(of: secret).hexDigits
        guard let record = items(in: .index(digest, kind: ObjectKind.token.rawValue)).first?.record else {
            return nil
        }
        let expires = record.fields.text("expires").flatMap(Moment.init)
        return expires.map { $0.timestamp > now } ?? true ? record : nil
    }

    private func isActive(_ tenant: String?) -> Bool {
        tenant.map { terms(ofTenant: $0)?.isSuspended == false } ?? true
    }

    /// A tenant's account sends only from the domains that the tenant has at that time.
    func terms(ofAccount item: Item) -> AccountTerms {
        item.value { record in
            let (fields, tenant) = (record.fields, record.tenant)
            let usual = ObjectKind.defaultSenders(ofAccount: record.name, tenant: tenant)
            var senders = SenderScope(fields["senders"] ?? usual) ?? SenderScope()
            if tenant != nil {
                senders = senders.limited { [weak directory = inForce] in directory?.tenant(of: $0) == tenant
                }
            }
            var account: Account?
            if !fields.flag("disabled"), let name = PreparedName(record.name),
                let verifier = fields.text("verifier").flatMap({ ScramVerifier(text: $0) })
            {
                account = Account(name: name, verifier: verifier, senders: [])
                account?.secondFactor = fields.text("totp").flatMap(TOTPSecret.init(base32:))
            }
            return AccountTerms(
                account: account, senders: senders, role: fields.text("role").flatMap(PageRole.init))
        }
    }
}
