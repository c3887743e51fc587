import Cryptography
import MailValues
import Testing

@Suite("X25519")
struct X25519Tests {
    private let secret = [UInt8](
        hexDigits: "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a")!

    @Test("it gives the shared secret of RFC 7748 §6.1")
    func vector() {
        let other = [UInt8](hexDigits: "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f")!
        #expect(
            X25519.sharedSecret(of: secret, with: other)?.hexDigits
                == "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742")
    }

    @Test("a key of small order or of the wrong length gives no secret", arguments: [0, 31, 32, 33])
    func weakKey(length: Int) {
        #expect(X25519.sharedSecret(of: secret, with: [UInt8](repeating: 0, count: length)) == nil)
    }
}
