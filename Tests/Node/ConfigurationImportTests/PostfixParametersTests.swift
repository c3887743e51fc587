import Testing

@testable import ConfigurationImport

@Suite("Import: main.cf")
struct PostfixParametersTests {
    private static let values: [Case] = [
        Case("x = 1\nx=2", gives: "2"),
        Case("x = a\n# comment\n\n  b # c\ny = 1", gives: "a  b # c"),
        Case(" x = ignored\ny = 1", gives: ""),
        Case("\u{FEFF}x = a\r\n\tb\r\n", gives: "a\tb"),
        Case("x = $y ${y} $(y) $$y\ny = 1", gives: "1 1 1 $y"),
        Case("y = 1\nx = ${y?a}${y:b}${z?c}${z:d}", gives: "ad"),
        Case("y = 1\nx = ${y?{a}:{b}} ${z ? {a} : {$y}}", gives: "a 1"),
        Case("x = ${{10} < {9} ? {a} : {b}} ${{3.10} >level {3.9} ? {c}} ${{a} == {a}}", gives: "b c true"),
        Case("x = a${z?{b}:c }d", gives: "ac d"),
        Case("x = $mydomain $myhostname", gives: "localdomain box.localdomain"),
        Case("x = $myhostname\nmydomain = example.org", gives: "box.example.org"),
        Case("x = $mydomain\nmyhostname = $y.example.org\ny = a.b", gives: "b.example.org"),
        Case("x = $config_directory/a $message_size_limit", gives: "/etc/postfix/a 10240000"),
    ]

    @Test("a value is read as Postfix reads it", arguments: values)
    func reads(_ sample: Case) throws {
        let parameters = try PostfixParameters(
            SourceFile(sample.input), folder: "/etc/postfix", machineName: "box")
        #expect(parameters["x"] == sample.expected)
        #expect(parameters.failure == nil)
    }

    private static let errors: [Case] = [
        Case("a = 1\nsecret", gives: "main.cf:2: this is not `name = value`"),
        Case("mynetworks\u{A0}= 1", gives: "main.cf:1: this is not `name = value`"),
        Case("a = 1\n\0", gives: "main.cf:2: a NUL character"),
        Case("relayhost = ${a", gives: "main.cf:1: relayhost: a `$` expression is incomplete"),
        Case("a = $relayhost\nrelayhost = $a", gives: "main.cf:2: relayhost: it refers to itself"),
        Case(
            "relayhost = $a0\n"
                + (0..<9).map {
                    "a\($0) = " + String(repeating: "x", count: 9999)
                        + String(repeating: " $a\($0 + 1)", count: 9)
                }.joined(separator: "\n"), gives: "more than 16 MiB"),
        Case("", ["master.cf": "smtp inet n"], gives: "master.cf:1: a service has fewer than 8 fields"),
        Case(
            "", ["master.cf": (0...ImportLimits.listeners).map { "\($0) inet n - n - - smtpd\n" }.joined()],
            gives: "master.cf:65: there are more than 64"),
    ]

    @Test("a file that cannot be read stops the import, with its line", arguments: errors)
    func refuses(_ sample: Case) {
        #expect(failure { try postfix(sample.input, files: sample.files) }.contains(sample.expected))
    }

    @Test("UTF-16 is read, and Windows-1252 only in comments")
    func encodings() throws {
        func lines(_ octets: [UInt8]) throws -> [String] {
            try LogicalLine.all(in: SourceFile(path: "f", octets: octets)).map(\.octets.text)
        }
        #expect(try lines([0xFF, 0xFE] + "a=1\r\n".utf8.flatMap { [$0, 0] }) == ["a=1"])
        #expect(try lines([0x23, 0xE4] + "\na=1".utf8) == ["a=1"])
        #expect(failure { try lines("\na=".utf8 + [0xE4]) }.hasPrefix("f:2: it is not in UTF-8"))
        #expect(failure { try lines("a=b#".utf8 + [0xE4]) }.hasPrefix("f:1: it is not in UTF-8"))
    }

    @Test("a file beyond the size limit is refused")
    func size() {
        let file = SourceFile(path: "f", octets: [UInt8](repeating: 0x0A, count: ImportLimits.fileOctets + 1))
        #expect(failure { try file.text() } == "f: it is larger than 16 MiB; split it")
    }
}
