import Cryptography
import MailValues
import SMTPProtocol
import Testing

@testable import HTTPMessages
@testable import Injection

@Suite("HTTP logins and tokens")
struct LoginTests {
    @Test("Basic is a login with PLAIN, and only JSON is accepted")
    func login() throws {
        var head = HTTPHead(method: "POST", target: InjectAnswer.path)
        head.fields = ["authorization": "basic YTpiOmM=", "content-type": "application/json; charset=utf-8"]
        #expect(try head.login() == .begin(mechanism: "PLAIN", initialResponse: Array("\0a\0b:c".utf8)))
        head.target = "HTTP://host:8443\(InjectAnswer.path)?a=/b"
        #expect(throws: Never.self) { try head.login() }
        head.fields["content-type"] = "text/plain"
        #expect(#expect(throws: RequestError.self) { try head.login() }?.status == 415)
        head.fields["authorization"] = nil
        #expect(#expect(throws: RequestError.self) { try head.login() }?.status == 401)
    }

    @Test("a token is stored as it is or as its digest, and must not be short")
    func tokens() throws {
        let token = String(repeating: "t", count: TokenFile.tokenOctetsShortest)
        let text = "# note\r\nanna \(token) # shop\r\nbob sha256:\(String(repeating: "0f", count: 32))\r\n"
        let expected = [SHA256.digest(of: Array(token.utf8)): "anna", Array(repeating: 15, count: 32): "bob"]
        #expect(try TokenFile(Array(text.utf8)).accounts == expected)
        #expect(throws: FileText.Problem.self) { try TokenFile(Array("anna \(token.dropLast())".utf8)) }
    }
}
