import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import Intake
import MailValues
import NodeConfiguration
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import WebConsole

private final class FixedSource: LoginSource {
    let cacheTime = Duration.zero
    let result = Mutex(LoginResult.unavailable)

    func check(_ name: PreparedName, password: String, from facts: ConnectionFacts) -> LoginResult {
        result.withLock { $0 }
    }
    func refresh(_ user: ExternalUser) -> LoginResult { result.withLock { $0 } }
}

@Suite("Second factors and directories at the page")
struct PageLoginTests {
    private let page = ConsoleFixture()
    private let secret = TOTPSecret(octets: Array("12345678901234567890".utf8))!
    /// A moment and its code, from RFC 6238.
    private let moment = Timestamp(seconds: 2_000_000_000)
    private let code = "279037"

    @Test("only the right password shows that a tenant is suspended")
    func suspension() async {
        let (name, password) = ("bob@acme.example", "a long password")
        page.customers.set(.account, name, ["tenant": "acme", "password": .text(password), "role": "view"])
        #expect(await page.logIn(name, password: password).contains("Set-Cookie"))
        page.customers.set(.tenant, "acme", ["suspended": true])
        let (right, wrong) = (await page.logIn(name, password: password), await page.logIn(name))
        #expect(right.contains("is suspended") && !right.contains("Set-Cookie"))
        #expect(wrong.contains("is wrong") && !wrong.contains("suspended"))
    }

    @Test("a new second factor ends sessions, and a login then needs the password and an unused code")
    func secondFactor() async {
        page.clock.advance(by: moment - page.clock.now)
        let old = await page.session("anna")
        var anna = ConsoleFixture.accounts[0]
        anna.secondFactor = secret
        page.adopt([anna])
        #expect(await page.send("/session", fields: old).status == 401)
        let steps = [
            ("right", "", "needs-code"), ("bad", code, "wrong"), ("right", "000000", "wrong-code"),
            ("right", code, "ok"), ("right", code, "wrong-code"),
        ]
        for (password, code, result) in steps {
            let answer = await page.send(
                "/login", #"{"name":"anna","password":"\#(password)","code":"\#(code)"}"#)
            #expect(answer.contains("HttpOnly") == (result == "ok"))
            #expect(page.events.lines.last?.contains(#""result":"\#(result)""#) == true)
        }
    }

    @Test("one who has the password gets few guesses in a day, and no hint while locked out")
    func guessing() {
        var factors = SecondFactors()
        let refusals = (0..<1440).reversed().map {
            factors.refusal(of: "guess", "anna", secret, now: moment - .seconds($0 * 60))
        }
        #expect(refusals.filter { $0 == .wrongCode }.count == 33)
        #expect(factors.refusal(of: code, "anna", secret, now: moment) == .limited)
        #expect(factors.refusal(of: code, "ben", secret, now: moment) == nil)
    }

    @Test("require-totp refuses an account without a key, and ends its sessions")
    func required() async {
        let old = await page.session("anna")
        page.change { $0.requiresSecondFactor = true }
        #expect(await page.logIn("anna").status == 403)
        #expect(await page.send("/session", fields: old).status == 401)
    }

    @Test("a session follows the user's groups, and outlasts an outage")
    func groups() async {
        let source = FixedSource()
        page.authenticator.adopt(source: source)
        page.change { $0.groups = [GroupName("cn=a"): .administrator, GroupName("cn=v"): .view] }
        #expect(await page.logIn("dora").status == 503)
        func member(_ groups: String...) -> LoginResult {
            var user = ExternalUser(name: PreparedName("dora")!)
            user.groups = Set(groups.map(GroupName.init))
            return .user(user)
        }
        source.result.withLock { $0 = member("cn=other") }
        page.change { ($0.roles["dora"], $0.certificates["ab"]) = (.administrator, "dora") }
        #expect(await page.logIn("dora").status == 401)
        source.result.withLock { $0 = member("cn=v", "cn=a") }
        let session = await page.session("dora")
        for (result, shown) in [
            (.unavailable, "administrator"), (member("cn=v"), "view"), (.wrong, "log in first"),
        ] {
            source.result.withLock { $0 = result }
            page.clock.advance(by: Logins.refreshInterval)
            #expect(await page.send("/session", fields: session).contains(shown))
        }
    }
}
