import AdminProtocol
import Cryptography
import CustomerObjects
import HTTPServing
import HTTPTypes
import Hummingbird
import MailValues

/// A user of any role changes the own password or second factor.
extension WebConsole {
    private struct LoginChange: Decodable {
        var password: String
        var code: String?
        var newPassword: String?
        var newKey: String?
        /// It shows that the user's app has the new key.
        var newCode: String?
    }

    /// Nil for a user of the account file, a directory or a token.
    func storedAccount(of user: Caller) -> ObjectRecord? {
        guard user.token == nil, let name = user.login, let record = logins.customers.record(.account, name),
            record.origin == nil, record.tenant == user.tenant?.name
        else { return nil }
        return record
    }

    /// A session is not enough, because somebody else may sit at the browser.
    func changeOwnLogin(_ request: Request, _ visitor: Visitor) async -> Response {
        guard let user = visitor.user else { return Self.missing(for: visitor) }
        guard let account = storedAccount(of: user) else {
            return .problem(403, "only your administrator can change this login")
        }
        guard let given: LoginChange = await request.json(),
            (given.newPassword ?? given.newKey)?.isEmpty == false
        else {
            return .problem(400, "send the password, and a new password or key")
        }
        if let key = given.newKey, TOTPSecret(base32: key)?.step(of: given.newCode ?? "", now: clock()) == nil
        {
            return .problem(400, "The code does not fit the new key. Check the clock of your phone.")
        }
        let outcome = await logins.logIn(
            .init(name: account.name, password: given.password, code: given.code), from: visitor.facts,
            lane: visitor.lane, settings, now: clock())
        guard case .success(let token) = outcome else {
            return conclude(outcome, visitor, ["account": account.name])
        }
        logins.logOut(token)
        // The body has the version, so it cannot undo what an administrator has changed meanwhile.
        var change = ObjectChange(.account, account.body())
        change.body.fields["password"] = given.newPassword.map(ObjectBody.Value.text)
        change.body.fields["totp"] = given.newKey.map(ObjectBody.Value.text)
        let author = ChangeAuthor(name: user.recordName, role: .administrator, tenant: account.tenant)
        guard let problem = await changeAccount(change, author) else { return .json([String: String]()) }
        return .json(problem, status: problem.code == .badRequest ? .badRequest : .serviceUnavailable)
    }
}
