import Cryptography
@testable import HTTPMessages
import MailValues
import SMTPProtocol
import Testing

@testable import Injection

@Suite("HTTP requests and tokens")
struct HTTPReaderTests {
    private func bodies(_ pieces: [[UInt8]]) throws(RequestError) -> [String] {
        var reader = HTTPReader(bodyOctetsMost: 10)
        var (bodies, hasHead) = ([String](), false)
        for piece in pieces {
            reader.take(piece)
            while true {
                if !hasHead { hasHead = try reader.head() != nil }
                guard hasHead, let body = try reader.body() else { break }
                bodies.append(String(decoding: body, as: UTF8.self))
                hasHead = false
            }
        }
        return bodies
    }

    @Test("requests with a length and in chunks are read, wherever they are cut")
    func framing() throws {
        let octets = Array(
            ("POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc\r\nPOST / HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n"
                + "2;x=y\r\nde\r\n1\r\nf\r\n0\r\nNote: x\r\n\r\n").utf8)
        for cut in octets.indices {
            #expect(try bodies([Array(octets[..<cut]), Array(octets[cut...])]) == ["abc", "def"])
        }
    }

    @Test(
        "unclear framing and input above a limit are refused",
        arguments: [
            ("Content-Length: 1\r\nContent-Length: 2\r\n\r\n", 400), ("Content-Length: +1\r\n\r\n", 400),
            ("Content-Length : 1\r\n\r\n", 400), ("A: b\n\r\n", 400),
            ("Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n", 400),
            ("Content-Length: 11\r\n\r\n", 413),
            ("Transfer-Encoding: chunked\r\n\r\n6\r\nabcdef\r\n6\r\n", 413),
            ("Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n", 400),
        ])
    func refusals(rest: String, status: Int) {
        #expect(
            #expect(throws: RequestError.self) { try bodies([Array("POST / HTTP/1.1\r\n\(rest)".utf8)]) }?
                .status == status)
    }

    @Test("the head has a size limit")
    func longHead() {
        let error = #expect(throws: RequestError.self) {
            try bodies([Array(repeating: 0x41, count: HTTPReader.headOctetsLongest)])
        }
        #expect(error?.status == 431)
    }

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
