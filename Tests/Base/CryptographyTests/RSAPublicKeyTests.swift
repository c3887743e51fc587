import MailValues
import Testing

@testable import Cryptography

@Suite("RSA public keys")
struct RSAPublicKeyTests {
    // One key in both encodings, and its signature of "abc" from `openssl dgst -sha256 -sign`.
    static let keyInfo = """
        MIGeMA0GCSqGSIb3DQEBAQUAA4GMADCBiAKBgFdMD4UbSto0EAR5U14+x/6xSeMAsr3+H4u3PVibjdOAfblHk5GLZwDdI6Lc\
        6wlku+pXVqkdZlheoXqsir0+UPOEfSQrhEPt81IwXtMaOcg/PuX93cACIF10rAhHpNfsJAuc5DR1x00CUwGi6C/NQUN9qlA4\
        XStPVMcpL7bAtnjjAgMBAAE=
        """
    static let bareKey = """
        MIGIAoGAV0wPhRtK2jQQBHlTXj7H/rFJ4wCyvf4fi7c9WJuN04B9uUeTkYtnAN0jotzrCWS76ldWqR1mWF6heqyKvT5Q84R9\
        JCuEQ+3zUjBe0xo5yD8+5f3dwAIgXXSsCEek1+wkC5zkNHXHTQJTAaLoL81BQ32qUDhdK09UxykvtsC2eOMCAwEAAQ==
        """
    static let signature = """
        UROVpJays+17UCY89uBkefLp8Gk34JiZN/pVHLRPjq7lnlNcnfewX5Xz+DzzC3k+YBwyDyEQaxNimQanR+ofMWVmAfI3zgYZ\
        qqqLAMXoEsN/MZ5KGDOKcF0LvBStv+MYKeCaFHD/muEXa4Jn4uGlk3fgQuLpyCRc5yK3F1pBFVA=
        """

    @Test("a key verifies only the right signature of the right message", arguments: [keyInfo, bareKey])
    func verifies(text: String) throws {
        let key = try #require(RSAPublicKey(der: Base64.decode(text.utf8)!))
        let signature = Base64.decode(Self.signature.utf8)!
        let pairs: [([UInt8], String)] = [
            (signature, "abc"), (signature, "abd"), (signature + [0], "abc"), ([], "abc"),
        ]
        let results = pairs.map { key.verify($0, of: Array($1.utf8)) }
        #expect(results == [true, false, false, false])
    }

    @Test("malformed, foreign and costly keys are refused")
    func limits() {
        func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
            [tag, 0x82, UInt8(content.count >> 8), UInt8(content.count & 255)] + content
        }
        func ones(_ first: UInt8, _ count: Int) -> [UInt8] { [first] + [UInt8](repeating: 255, count: count) }
        func key(_ modulus: [UInt8], _ exponent: [UInt8]) -> [UInt8] {
            element(0x30, element(2, modulus) + element(2, exponent))
        }
        let ed25519 = Base64.decode("MCowBQYDK2VwAyEA".utf8)! + ones(1, 31)
        let keys: [[UInt8]] = [
            key(ones(0, 1024), ones(0, 8)), key(ones(1, 1024), [3]), key(ones(0, 128), ones(1, 8)),
            key(ones(0, 128), [1]), ed25519, [0x30], [],
        ]
        let sizes = keys.map { RSAPublicKey(der: $0)?.bitCount ?? 0 }
        #expect(sizes == [RSAPublicKey.bitsMost, 0, 0, 0, 0, 0, 0])
    }

    @Test("octets after the key do not matter")
    func trailingOctets() {
        #expect(RSAPublicKey(der: Base64.decode(Self.keyInfo.utf8)! + [0])?.bitCount == 1023)
    }

    @Test("the wrapping is read and written as OpenSSL writes it")
    func wrapping() {
        let (info, bare) = (Base64.decode(Self.keyInfo.utf8)!, Base64.decode(Self.bareKey.utf8)!)
        #expect(RSAKeyInfo.unwrap(info) == bare && RSAKeyInfo.unwrap(bare) == nil)
        #expect(RSAKeyInfo.encode(modulus: Array(bare[6..<134]), exponent: [1, 0, 1]) == info)
    }
}
