import Cryptography
import MailValues
import Testing

@Suite("Private keys for DKIM")
struct SigningKeyTests {
    private static let key = SigningKey.generate(.rsa, bits: 1024)
    private static let der = Base64.decode(
        Array(key.fileText.split(separator: 0x0A).dropFirst().dropLast().joined()))!

    private func pem(_ label: String, _ der: [UInt8]) -> [UInt8] {
        Array("-----BEGIN \(label)-----\n".utf8) + Base64.encode(der)
            + Array("\n-----END \(label)-----\n".utf8)
    }

    @Test("a key is read as PKCS #1, and after a certificate")
    func forms() throws {
        let bare = pem("RSA PRIVATE KEY", Array(Self.der.dropFirst(26)))
        for file in [bare, pem("CERTIFICATE", [0x30, 0]) + Self.key.fileText] {
            let key = try SigningKey.read(file)
            #expect(key.isUsable && key.publicKey == Self.key.publicKey)
        }
        #expect(throws: SigningKey.Problem.notAKey) {
            try SigningKey.read(pem("PRIVATE KEY", Self.der.dropLast()))
        }
    }

    @Test("a key whose coefficient is longer than its prime is usable only if it can sign")
    func longCoefficient() throws {
        // In about a third of all keys, the last number has 129 octets, of which the first is 0.
        let keys = (0..<100).lazy.map { _ in
            Base64.decode(
                Array(
                    SigningKey.generate(.rsa).fileText.split(separator: 0x0A).dropFirst().dropLast().joined())
            )!
        }
        let found = keys.first { $0.suffix(132).starts(with: [2, 0x81, 0x81, 0]) }
        var der = try #require(found)
        der[der.count - 129] = 0x10
        let key = try SigningKey.read(pem("PRIVATE KEY", der))
        #expect(key.isUsable == (key.sign([1]) != nil))
    }

    @Test("a key with a changed octet is usable only if its signatures are valid")
    func damage() {
        var outcomes: Set<Bool> = []
        for index in stride(from: 0, to: Self.der.count, by: 3) {
            var der = Self.der
            der[index] ^= 0x10
            guard let key = try? SigningKey.read(pem("PRIVATE KEY", der)) else { continue }
            let isValid =
                key.sign([1]).flatMap { RSAPublicKey(der: key.publicKey)?.verify($0, of: [1]) } ?? false
            #expect(key.isUsable == isValid, "octet \(index)")
            outcomes.insert(isValid)
        }
        #expect(outcomes == [true, false])
    }
}
