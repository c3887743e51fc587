import Cryptography
import MailAuthentication
import MailValues
import MessageFormat
import TestSupport
import Testing

@Suite("Signing with DKIM")
struct SigningTests {
    private static let keys = SigningKey.Algorithm.allCases.map {
        DKIMSigningKey(domain: "example.org", selector: $0.rawValue, key: .generate($0))
    }
    private static let message =
        "From: a@example.org\r\nTo: b@example.net,\r\n\tc@example.net\r\n\r\nHi  there \r\n\r\n"

    private func signed(_ message: String = message) -> String {
        let fields = DKIMSigner(Self.keys).fields(for: [Array(message.utf8)], now: Timestamp(seconds: 1))
        return String(decoding: fields, as: UTF8.self) + message
    }

    private func passes(_ message: String) async -> [Bool] {
        let resolver = ZoneResolver {
            for key in Self.keys { $0.txt[key.recordName] = [Array(key.record.utf8)] }
        }
        let results = await AuthenticationResults.check(
            MessageContent([Array(message.utf8)]),
            from: SessionIdentity(client: nil, helloName: nil, reversePath: .null),
            trustedSealers: [], resolver: resolver, now: Timestamp(seconds: 2))
        return results.dkim.map { $0.outcome.status == .pass }
    }

    @Test(
        "both signatures verify, have short lines and no length",
        arguments: [
            message, "From: a@example.org\r\n", "FROM : a@sub.example.org\r\n\r\nno line end",
            "From: ä <a@example.org>\r\n" + String(repeating: "To: b@example.net\r\n", count: 500) + "\r\n",
        ])
    func verifies(message: String) async {
        let text = signed(message)
        #expect(await passes(text) == [true, true])
        #expect(text.utf8.split(separator: 0x0A).allSatisfy { $0.count <= 79 } && !text.contains(" l="))
    }

    @Test("a body of only white space gets the simple form, on which all verifiers agree")
    func blankBody() async throws {
        let text = "From: a@example.org\r\n\r\n \r\n"
        let content = MessageContent([Array(text.utf8)])
        let fields = try #require(
            await DKIMSigner.fields(for: content, keys: Self.keys, now: Timestamp(seconds: 1)))
        let signed = String(decoding: fields.flatMap(\.octets), as: UTF8.self) + text
        #expect(await passes(signed) == [true, true] && signed.contains("c=relaxed/simple;"))
    }

    @Test("an added From, an added Subject or added text breaks them; a trace field does not")
    func additions() async {
        for changed in [
            "From: x@example.org\r\n" + signed(), "Subject: x\r\n" + signed(), signed() + "PS\r\n",
        ] {
            #expect(await passes(changed) == [false, false])
        }
        #expect(await passes("Received: by x\r\n" + signed()) == [true, true])
    }

    @Test("the fields that providers trust only if they are signed are covered")
    func covered() async {
        for name in [
            "List-Unsubscribe", "List-Unsubscribe-Post", "CFBL-Address", "CFBL-Feedback-ID", "Feedback-ID",
        ] {
            let text = signed("\(name): <right>\r\n" + Self.message)
            #expect(
                await passes(
                    String(
                        decoding: Array(text.utf8).replacing("<right>".utf8, with: "<wrong>".utf8),
                        as: UTF8.self)) == [false, false])
        }
    }

    @Test("a key survives its file, also with Windows line ends")
    func file() throws {
        for key in Self.keys.map(\.key) {
            let saved: [UInt8] =
                [0xEF, 0xBB, 0xBF]
                + key.fileText.flatMap { octet -> [UInt8] in octet == 0x0A ? [0x0D, octet] : [octet] }
            #expect(try SigningKey.read(saved).publicKey == key.publicKey)
        }
        let bare = Ed25519PrivateKey.generate()
        #expect(
            try SigningKey.read(Base64.encode(bare.seed + bare.publicKey) + [0x0A]).publicKey
                == bare.publicKey)
        #expect(throws: SigningKey.Problem.publicKey) { try SigningKey.read(Array(Self.keys[0].record.utf8)) }
        #expect(throws: SigningKey.Problem.notAKey) { try SigningKey.read([]) }
    }

    @Test("the check of DNS names what is wrong with the record")
    func check() async {
        let (key, other) = (
            Self.keys[1], DKIMSigningKey(domain: "example.org", selector: "x", key: .generate(.ed25519))
        )
        let cases: [([String], String?)] = [
            ([key.record], nil), ([], "there is no key at \(key.recordName)"),
            ([other.record], "\(key.recordName) contains another key"),
            ([key.record + "; t=y"], "the record has t=y, so receivers ignore the signatures"),
            ([other.record, key.record], "\(key.recordName) has 2 TXT records; keep only one"),
        ]
        for (records, problem) in cases {
            let resolver = ZoneResolver { $0.txt[key.recordName] = records.map { Array($0.utf8) } }
            #expect(await key.problemInDNS(resolver: resolver) == problem)
        }
        #expect(Self.keys[0].zoneLine.split(separator: "\"").allSatisfy { $0.count <= 255 })
    }
}
