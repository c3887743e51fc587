import MailValues
import RoutingPolicy
import Testing

@Suite("Exports of recipients with more or less in them than one column of addresses")
struct RecipientExportTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let text: String
        let names: [String]
        /// Lines with a doubt.
        let doubts: [Int]

        init(_ title: String, _ text: String, _ names: [String], doubts: [Int] = []) {
            testDescription = title
            self.text = text
            self.names = names
            self.doubts = doubts
        }
    }

    private func check(_ sample: Case) throws {
        let list = try RecipientList(parsing: Array(sample.text.utf8), domain: Domain("example.org"))
        #expect(list.localParts == sample.names)
        #expect(list.doubts.map(\.line) == sample.doubts, "\(list.doubts)")
    }

    @Test(
        "a heading is no recipient, and what may be a name is kept with a warning",
        arguments: [
            Case("a quoted heading alone", "\"mail\"\r\n", []),
            Case("a certain heading alone", "PrimarySmtpAddress\n", []),
            Case("a heading with empty cells", "Mitarbeiter;;;\n", [], doubts: [1]),
            Case(
                "a heading with empty cells above addresses", "Mitarbeiter;;;\nanna@example.org;;;\n",
                ["anna"],
                doubts: [1]),
            Case("names with empty cells", "anna;;;\nbob;;;\n", ["anna", "bob"]),
            Case("a name or a heading", "mail\n", ["mail"], doubts: [1]),
            Case("a quoted name alone", "\"anna\"\n", ["\"anna\""], doubts: [1]),
            Case(
                "a quoted name above addresses", "\"news\"\n\"anna@example.org\"\n", ["anna", "\"news\""],
                doubts: [1]),
        ])
    func headings(_ sample: Case) throws { try check(sample) }

    @Test(
        "all addresses of a cell are recipients",
        arguments: [
            Case(
                "Microsoft 365",
                "Name,Proxy addresses\nAnna,smtp:a.doe@example.org+SMTP:anna@example.org+SIP:x@example.org\n",
                ["a.doe", "anna"]),
            Case(
                "a plus inside an address", "smtp:a+b@example.org+SMTP:anna@example.org\n", ["a+b", "anna"]),
            Case(
                "PowerShell", "{SMTP:anna@example.org, smtp:a.doe@example.org}\n{SMTP:bob@example.org}\n",
                ["anna", "a.doe", "bob"]),
            Case(
                "PowerShell in a table",
                "Name,EmailAddresses\nAnna,\"{SMTP:anna@example.org, smtp:a.doe@example.org}\"\n",
                ["anna", "a.doe"]),
        ])
    func cells(_ sample: Case) throws { try check(sample) }

    @Test(
        "addresses of the domain count in each column but that of the logins",
        arguments: [
            Case(
                "aliases", "Name;Mail;Alias\nAnna;anna@example.org;a.doe@example.org\nBob;bob@example.org;\n",
                ["anna", "bob", "a.doe"]),
            Case(
                "a column of another name",
                "Name;Mail;Reserve\nAnna;anna@example.org;a.doe@example.org\nBob;bob@example.org;x\n",
                ["anna", "bob", "a.doe"], doubts: [2]),
            Case(
                "managers, who are listed anyway",
                "Name;Mail;Manager\nAnna;anna@example.org;Bob@example.org\nBob;bob@example.org;\n",
                ["anna", "bob"]),
            Case(
                "private addresses", "Name;Mail;Private\nAnna;anna@example.org;anna@other.example\n", ["anna"]
            ),
            Case(
                "an account without mail",
                "SamAccountName,UserPrincipalName,mail\nadoe,adoe@example.org,anna@example.org\n"
                    + "guest,guest@example.org,\n",
                ["anna"]),
        ])
    func columns(_ sample: Case) throws { try check(sample) }

    @Test(
        "an address of the domain is a recipient, or a warning names its line",
        arguments: [
            Case(
                "# in a name", "Name,mail\nScanner #2,anna@example.org\nBob,bob@example.org\n",
                ["anna", "bob"]),
            Case("# in most names", "Name,mail\nA #1,a@example.org\nB #2,b@example.org\n", ["a", "b"]),
            Case("# in quotes", "Name,Desk,mail\n\"Bob\",\"Desk #4\",\"bob@example.org\"\n", ["bob"]),
            Case("#N/A", "Name\tRoom\tmail\nAnna\t#N/A\tanna@example.org\n", ["anna"]),
            Case(
                "# first", "No;Name;mail\n#1;Anna;anna@example.org\n2;Bob;bob@example.org\n", ["bob"],
                doubts: [2]),
            Case(
                "a comment", "Name,mail\nBob,bob@example.org # or, anna@example.org\n", ["bob"], doubts: [2]),
            Case("a row in a list", "bob\nScanner #2,anna@example.org\n", ["bob", "Scanner"], doubts: [2]),
            Case("a comment in a list", "bob\n#anna@example.org\n", ["bob"]),
            Case("other text", "Note,mail\nalso anna@example.org,bob@example.org\n", ["bob"], doubts: [2]),
            Case(
                "Format-Table",
                "\nName   EmailAddresses\n----   --------------\n"
                    + "Doe, Anna   {SMTP:anna@example.org, smtp:rob@example.org}\nBob    {SMTP:bob@example.org}\n",
                ["anna", "rob", "bob"]),
            Case(
                "empty cells in quotes",
                "\"Name\",\"mail\",\"proxyAddresses\"\n\"Anna\",\"anna@example.org\",\"\"\n\"Guest\",,\"\"\n",
                ["anna"]),
        ])
    func losesNobody(_ sample: Case) throws { try check(sample) }
}
