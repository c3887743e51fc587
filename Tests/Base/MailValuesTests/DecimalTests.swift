import MailValues
import Testing

@Suite("Decimal numbers")
struct DecimalTests {
    @Test(
        "a number is written with its sign, and filled with zeros to its width",
        arguments: [
            (Int64(0), 1, "0"), (7, 2, "07"), (250, 2, "250"), (-5, 3, "-005"),
            (.min, 1, "-9223372036854775808"),
        ])
    func written(number: Int64, width: Int, text: String) {
        var octets: [UInt8] = []
        octets.appendDecimal(number, width: width)
        #expect(octets == Array(text.utf8))
    }

    @Test("the largest number fits")
    func largest() {
        var octets: [UInt8] = []
        octets.appendDecimal(UInt64.max)
        #expect(octets == Array("18446744073709551615".utf8))
    }
}
