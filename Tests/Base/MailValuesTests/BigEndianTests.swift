import MailValues
import Testing

@Suite("Big-endian numbers")
struct BigEndianTests {
    @Test("the most significant octet comes first")
    func order() {
        #expect(UInt32(0x0102_03FF).bigEndianOctets == [1, 2, 3, 255])
        #expect(Int16(-2).bigEndianOctets == [255, 254])
        #expect(UInt32(bigEndian: [1, 2, 3, 255]) == 0x0102_03FF)
    }

    @Test("fewer octets than the type has are not sign-extended, and more do not trap")
    func widths() {
        #expect(Int(bigEndian: [255, 254]) == 0xFFFE)
        #expect(UInt16(bigEndian: [1, 2, 3]) == 0x0203)
    }
}
