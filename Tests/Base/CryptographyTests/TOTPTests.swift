import Cryptography
import MailValues
import Testing

@Suite("One-time codes")
struct TOTPTests {
    private let secret = TOTPSecret(octets: Array("12345678901234567890".utf8))!

    @Test(
        "the codes of RFC 6238 are valid one step before and after their own",
        arguments: [(59 as Int64, "287082"), (1_111_111_109, "081 804"), (1_234_567_890, "005924")])
    func window(seconds: Int64, code: String) {
        let steps = [-90, -30, 0, 30, 60].map { secret.step(of: code, now: Timestamp(seconds: seconds + $0)) }
        let own = seconds / 30
        #expect(steps == [nil, own, own, own, nil])
        #expect(secret.step(of: String(code.dropFirst()), now: Timestamp(seconds: seconds)) == nil)
    }

    @Test("the account file keeps a key, and refuses a damaged one")
    func stored() throws {
        #expect(secret.base32 == "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ")
        let verifier = ScramVerifier(password: [1], salt: Array(repeating: 1, count: 16), iterations: 4096)
        var account = Account(name: PreparedName("anna")!, verifier: verifier, senders: [])
        account.secondFactor = secret
        let text = AccountFile.text(of: [account])
        #expect(try AccountFile.parse(text) == [account])
        #expect(throws: AccountFileError.self) { try AccountFile.parse(text.dropLast(3)) }
    }
}
