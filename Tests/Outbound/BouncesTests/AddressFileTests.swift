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
            "Export vom 1.1., 9 Uhr\nemail;by\na@x.example;o@x.example\nb@x.example;o@x.example\n",
            "Sender,Recipient Email\no@x.example,a@x.example\no@x.example,b@x.example\n",
            "note,email\n#1 fan,a@x.example\nx,b@x.example\n", "\u{200B}a@x.example\n'b@x.example\n",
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
        let file = try AddressFile(
            Array("email\na@x.example,b@x.example\n@x.example\n5\" disk\n\(rest)\"\n".utf8))
        #expect(file.badLines == [2, 3, 4] && file.addresses.count == AddressFile.cellLinesMost)
    }

    @Test(
        "no other column replaces an empty cell, and no address is dropped without notice",
        arguments: [
            ("Kunde;E-Mail-Adresse;Betreuer\nA;a@x.example;o@x.example\nB;;p@x.example", 3),
            ("A;a@x.example\nB;;p@x.example", 2), ("a@x.example\ne@x.example; f@x.example", 2),
            ("email\na@x.example\ne@x.example; f@x.example", 3), ("a@x.example\n*@y.example", 2),
            ("a@x.example\n\"E <e@x.example>, F <f@x.example>\"", 2),
            ("By;o@x.example\nemail;note\na@x.example;", 1),
        ])
    func skipped(text: String, line: Int) throws {
        let file = try AddressFile(Array(text.utf8))
        #expect(file.addresses.map(\.description) == ["a@x.example"] && file.badLines == [line])
    }

    @Test(
        "a file is refused if several columns have addresses and no title decides",
        arguments: [
            "A;a@x.example;o@x.example", "Wer;Von\na@x.example;\n;o@x.example",
            "Email 1,Email 2\na@x.example,o@x.example",
        ])
    func unclear(text: String) {
        #expect(throws: FileText.Problem.self) { try AddressFile(Array(text.utf8)) }
    }

    @Test("spellings of one address are equal")
    func spellings() {
        #expect(ListAddress("\"Bob\"@Bücher.example.")?.description == "bob@xn--bcher-kva.example")
        #expect(ListAddress(String(repeating: "a", count: ListAddress.octetsLongest) + "@x") == nil)
    }
}
