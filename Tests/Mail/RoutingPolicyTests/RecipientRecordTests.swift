import MailValues
import Testing

@testable import RoutingPolicy

@Suite("Exports of recipients whose records have several lines")
struct RecipientRecordTests {
    private func read(_ text: String) throws(FileText.Problem) -> RecipientList {
        try RecipientList(parsing: Array(text.utf8), domain: Domain("example.org"))
    }

    private func problem(_ text: String) -> String {
        do { return "\(try read(text).localParts)" } catch { return error.description }
    }

    @Test(
        "a cell in quotes may contain line breaks",
        arguments: [
            "Name,Street,Mail\r\nAnna,\"Main St 1\r\n# 2, \"\"rear\"\"\",anna@example.org\r\nBob,,bob@example.org\r\n",
            "Name;\"E-Mail\nAddress\";Note\nAnna;anna@example.org;\"a\n\nb\"\nBob;bob@example.org;\"c\rd\"",
            "Name,Mail\rBoth,\"anna@example.org\rbob@example.org\"\r",
            "\"anna@example.org\nbob@example.org\"\n",
            "# a,\"b\nanna@example.org\n# c\"\nbob@example.org\n",
        ])
    func cells(text: String) throws {
        #expect(try read(text).localParts == ["anna", "bob"])
    }

    @Test("a stray quotation mark hides no row, and later lines keep their numbers")
    func strayQuotes() {
        let start = "Name,Mail\r\n\"A\r\nB\",anna@example.org\r\n"
        #expect(
            problem(start + "\"Bob,bob@example.org\n\"Eve\",eve@example.org\n").hasPrefix("line 4: a quot"))
        let tall = String(repeating: "\n", count: RecipientTable.breaksMost + 1)
        #expect(problem(start + "\"Bob\(tall)\",bob@example.org\n").hasPrefix("line 4: a quot"))
    }

    private static let ldif = """

        dn: CN=Anna Doe,OU=Staff,
         DC=example,DC=org
        changetype: add
        description: ask eve@example.org
        userPrincipalName: login@example.org
        mail: anna@example.org
        proxyAddresses: X500:/o=Example/cn=x@example.org
        proxyAddresses: sip:phone@example.org
        proxyAddresses: smtp:anna@other.example
        proxyAddresses: smtp:a.doe@exam
         ple.org

        dn:: Q049SsO2cmc=
        proxyAddresses::\u{20}
         U01UUDpib2JAZXhhbXBsZS5vcmc=

        """

    @Test("LDIF gives the mail addresses of the domain, and no other values")
    func directories() throws {
        let search = "# extended LDIF\n\nversion: 1\n" + Self.ldif + "\nsearch: 2\nresult: 0 Success\n"
        for text in [Self.ldif, Self.ldif.replacing("\n", with: "\r\n"), search, "version:1\n" + Self.ldif] {
            let list = try read(text)
            #expect(list.localParts == ["anna", "a.doe", "bob"] && list.doubts == [])
        }
        let wide: [UInt8] = [0xFF, 0xFE] + Self.ldif.utf8.flatMap { [$0, 0] }
        #expect(try RecipientList(parsing: wide, domain: Domain("example.org")).localParts.count == 3)
    }

    @Test(
        "LDIF that is incomplete is refused, with its line",
        arguments: [
            ("result: 4 Size limit exceeded", "addresses may be missing"),
            ("changetype: delete", "is a change"),
            ("mail:: Ym9", "not Base64"), ("proxyAddr", "may be cut off"),
            ("mail:< file:///x", "is a URL"),
        ])
    func incomplete(line: String, message: String) {
        let found = problem(Self.ldif + line)
        #expect(found.hasPrefix("line 17: ") && found.contains(message), "\(found)")
    }
}
