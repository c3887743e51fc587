import Cryptography
import MailValues
import Testing

@Suite("AES-SIV")
struct AESSIVTests {
    private static let half = [UInt8](0xF0...0xFF)
    private let cipher = AESSIV(key: half.reversed() + half, associated: [UInt8](0x10...0x27))
    private let plain = [UInt8](1...14).map { $0 * 0x11 }

    @Test("it gives the output of RFC 5297 A.1")
    func vector() throws {
        let sealed = try #require(cipher.seal(plain))
        #expect(sealed.hexDigits == "85632d07c6e8f37f950acd320a2ecc9340c02b9690c4dc04daef7f6afe5c")
        #expect(cipher.open(sealed) == plain)
    }

    @Test("a changed or shortened text does not open")
    func damaged() throws {
        let sealed = try #require(cipher.seal(plain))
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect(cipher.open(changed) == nil)
            #expect(cipher.open(Array(sealed.prefix(place))) == nil)
        }
    }
}
