import MailValues
import RoutingPolicy
import Testing

@Suite("Lists of recipients as other systems write them")
struct RecipientListFormTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let file: [UInt8]
        let names: [String]
        /// Lines with a doubt.
        let doubts: [Int]

        init(_ title: String, _ text: String, _ names: [String], doubts: [Int] = []) {
            self.init(title, Array(text.utf8), names, doubts: doubts)
        }

        init(_ title: String, _ file: [UInt8], _ names: [String], doubts: [Int] = []) {
            testDescription = title
            self.file = file
            self.names = names
            self.doubts = doubts
        }
    }

    private static func list(_ file: [UInt8]) throws -> RecipientList {
        try RecipientList(parsing: file, domain: Domain("example.org"))
    }

    @Test(
        "the names that are meant are read",
        arguments: [
            Case("a mark at the beginning", "\u{FEFF}anna@example.org\nbob\n", ["anna", "bob"]),
            Case(
                "UTF-16, as Windows calls Unicode",
                [0xFF, 0xFE]
                    + "anna@example.org\r\nbob\r\n".utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] },
                ["anna", "bob"]),
            Case("a panel's column of names", "local_part\nanna\n", ["anna"]),
            Case("the same in quotes", "\"local_part\"\n\"anna\"\n", ["\"anna\""]),
            Case("an inactive mailbox", "username,active\nanna@example.org,1\nbob@example.org,0\n", ["anna"]),
            Case("line ends of old Macs", "anna\rbob\r", ["anna", "bob"]),
            Case(
                "addresses with their type",
                "SMTP:User1@Example.org\nsmtp:u.one@example.org\nSIP:user1@example.org\nX500:/o=Org Name/cn=user1\n",
                ["User1", "u.one"]),
            Case(
                "all addresses of a user on one line",
                "SMTP:User1@Example.org;smtp:u1@corp.example;smtp:one@example.org;X500:/o=Org/cn=user1\n",
                ["User1", "one"]),
            Case("links", "mailto:anna@example.org\nMAILTO:bob@example.org\n", ["anna", "bob"]),
            Case(
                "names from a mail program", "Anna Doe <anna@example.org>; \"Roe, Bob\" <bob@example.org>\n",
                ["anna", "bob"]),
            Case(
                "several on a line", "anna@example.org; bob@example.org;\ncarl@example.org\n",
                ["anna", "bob", "carl"]),
            Case(
                "an odd line among names", "anna\nbob\ncarl\nx;y\nd@example.org, e@example.org\n",
                ["anna", "bob", "carl", "x;y", "d", "e"], doubts: [4]),
            Case("with commas", "anna@example.org,bob@example.org\n", ["anna", "bob"]),
            Case("a table of Postfix", "anna@example.org OK\nbob@example.org\tx\n", ["anna", "bob"]),
            Case(
                "quotes and blanks that nobody sees", "\"anna@example.org\"\u{A0}\n'bob@example.org'\n",
                ["anna", "bob"]),
            Case(
                "an export with one column",
                "#TYPE Selected.Mailbox\r\n\"PrimarySmtpAddress\"\r\n\"anna@example.org\"\r\n\"bob@example.org\"\r\n",
                ["anna", "bob"]),
            Case(
                "a table on the screen", "PrimarySmtpAddress\n------------------\nanna@example.org\n",
                ["anna"]),
            Case(
                "a table with a column of addresses",
                "Name;Mail;Phone\r\n\"Doe; Anna\";anna@example.org;12\r\nGuest;;\r\nBob;bob@example.org;\r\n",
                ["anna", "bob"]),
            Case(
                "titles above a table",
                "Staff of 2026\n\nName,E-Mail\nAnna,anna@example.org\nBob,bob@example.org\n",
                ["anna", "bob"]),
            Case(
                "the column whose heading says it, of several with addresses",
                "UserPrincipalName,DisplayName,proxyAddresses\n"
                    + "adoe@example.org,Anna Doe,\"SMTP:anna@example.org,smtp:a.doe@example.org\"\n",
                ["anna", "a.doe"]),
            Case(
                "a quoted heading above addresses", "\"Mail\"\n\"anna@example.org\"\n", ["anna"]),
            Case("a title", "Our staff\nanna@example.org\n", ["anna"], doubts: [1]),
            Case(
                "a heading that may be a mailbox", "mail\nanna@example.org\n", ["mail", "anna"], doubts: [1]),
            Case("a mailbox among addresses", "news\nstaff@example.org\n", ["news", "staff"]),
            Case("what matches nobody", "anna\nroot:anna\n", ["anna", "root:anna"], doubts: [2]),
            Case("a word for everybody", "all\n", ["all"], doubts: [1]),
            Case(
                "a table with other domains", "Name,Mail\nAnna,anna@example.org\nBob,bob@other.example\n",
                ["anna"],
                doubts: [3]),
            Case("a comment in Latin-1", Array("# J".utf8) + [0xFC] + Array("rgen\nanna\n".utf8), ["anna"]),
        ])
    func reads(_ sample: Case) throws {
        let list = try Self.list(sample.file)
        #expect(list.localParts == sample.names)
        #expect(list.doubts.map(\.line) == sample.doubts)
    }

    struct Refusal: Sendable, CustomTestStringConvertible {
        let text: String
        let line: Int
        let words: String
        var testDescription: String { text.debugDescription }

        init(_ text: String, _ line: Int, _ words: String) {
            self.text = text
            self.line = line
            self.words = words
        }
    }

    @Test(
        "what could mean two things is refused, with its line and a remedy",
        arguments: [
            Refusal("PK\u{3}\u{4}\0", 1, "save it as CSV"),
            Refusal("*\n", 1, "recipients: any"),
            Refusal("@example.org OK\n", 1, "recipients: any"),
            Refusal("anna\nbob smith\n", 2, "without spaces"),
            Refusal("anna; bob\n", 1, "one recipient per line"),
            Refusal(
                "Login,Manager\nanna@example.org,boss@example.org\nbob@example.org,x\n", 1,
                "columns 1 (`Login`) and 2 (`Manager`)"),
            Refusal("Name,Mail\nAnna,anna@example.org\nRoe, Bob,bob@example.org\n", 3, "missing quotes"),
            Refusal("Name,Mail\nAnna,anna@example.org\n2 rows\n", 3, "delete it"),
            Refusal("Name,Mail\n\"Anna,anna@example.org\n", 2, "not closed"),
            Refusal("Name,Mail\nAnna,anna@other.example\n", 2, "nor any other address is"),
        ])
    func refuses(_ sample: Refusal) {
        let problem = #expect(throws: RecipientList.Problem.self) { try Self.list(Array(sample.text.utf8)) }
        #expect(problem?.line == sample.line)
        #expect(problem?.message.contains(sample.words) == true, "\(problem?.message ?? "")")
    }

    @Test("a name that is not in UTF-8 is refused, because it could be another one")
    func refusesGuesses() {
        let problem = #expect(throws: RecipientList.Problem.self) {
            try Self.list(Array("anna\nj".utf8) + [0xFC] + Array("rgen\n".utf8))
        }
        #expect(problem?.line == 2 && problem?.message.contains("iconv") == true)
    }

    @Test("doubts about many lines are told in a few")
    func fewDoubts() throws {
        let list = try Self.list(Array(String(repeating: "a:b\n", count: 1_000).utf8))
        #expect(list.localParts.count == 1_000)
        #expect(list.doubts.count == 6)
        #expect(list.doubts.last?.message == "and 995 more lines like this")
    }
}
