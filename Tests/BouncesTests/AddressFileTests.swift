import MailValues
import Testing

@testable import Bounces

@Suite("Files of addresses")
struct AddressFileTests {
    @Test(
        "a list is read as people save it",
        arguments: [
            "a@x.example\nB@X.example", "\u{FEFF}a@x.example\r\n\r\n# note\r\n <b@x.example> \r\n",
            "Name,Email,Owner\n\"Doe, \"\"A\"\"\",a@x.example,o@x.example\n\"two\nlines\",b@x.example,o@x.example\n",
            "sep=;\nE-Mail;Grund\na@x.example;weg, für immer\nb@x.example;\n;\n",
            "wer\twann\na@x.example\t2024\nBea <b@x.example>\t2025\n",
        ])
    func forms(text: String) throws {
        var utf16: [UInt8] = [0xFF, 0xFE]
        for unit in text.utf16 where unit != 0xFEFF { utf16 += [UInt8(unit & 255), UInt8(unit >> 8)] }
        for octets in [Array(text.utf8), utf16] {
            let file = try AddressFile(octets)
            #expect(
                file.addresses.map(\.description) == ["a@x.example", "b@x.example"] && file.badLines.isEmpty)
        }
    }

    @Test("a line without exactly one address is reported, and a stray quote hides no other line")
    func badLines() throws {
        let rest = String(repeating: "c@x.example\n", count: AddressFile.cellLinesMost)
        let file = try AddressFile(Array("a@x.example,b@x.example\n@x.example\n5\" disk\n\(rest)\"\n".utf8))
        #expect(file.badLines == [1, 2, 3] && file.addresses.count == AddressFile.cellLinesMost)
    }

    @Test("spellings of one address are equal")
    func spellings() {
        #expect(ListAddress("\"Bob\"@Bücher.example.")?.description == "bob@xn--bcher-kva.example")
        #expect(ListAddress(String(repeating: "a", count: ListAddress.octetsLongest) + "@x") == nil)
    }
}
