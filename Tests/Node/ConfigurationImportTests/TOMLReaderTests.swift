import Testing

@testable import ConfigurationImport

@Suite("Import: TOML")
struct TOMLReaderTests {
    private static let documents: [Case] = [
        Case("a = 1_000 # c\r\n'b.c' . d = 0x1F\n", gives: "{a=1000 b.c={d=31}}"),
        Case(#"a = "x\t\"\u00e4\\ #1""#, gives: "{a=<x\t\"ä\\ #1>}"),
        Case("a = '''\n\\d''''\nb = \"\"\"x\\\n   y\"\"\"\nc = ''", gives: #"{a=<\d'> b=<xy> c=<>}"#),
        Case("a = [\n 1, # c\n [true], {b = 1.5e3},\n]", gives: "{a=[1 [true] {b=?}]}"),
        Case("a = 1979-05-27 07:32:00Z\nb = -inf", gives: "{a=? b=?}"),
        Case("[a.b]\n[a]\nc = 1", gives: "{a={b={} c=1}}"),
        Case("[[a]]\nb = 1\n[[a]]\n[a.c]", gives: "{a=[{b=1} {c={}}]}"),
    ]

    @Test("a document is read", arguments: documents)
    func reads(_ sample: Case) throws {
        #expect(Self.text(try TOMLReader.document(in: SourceFile(sample.input))) == sample.expected)
    }

    private static let errors: [Case] = [
        Case("a = 1\na = 2", gives: "f:2: not TOML: this key or table is already"),
        Case("[a]\n[a]", gives: "f:2: not TOML: this key"),
        Case("a.b = 1\n[a]", gives: "f:2: not TOML: this key"),
        Case("a = {}\n[a.b]", gives: "f:2: not TOML: this key"),
        Case("a = []\n[[a]]", gives: "f:2: not TOML: this key"),
        Case("\na = '''x\n\n", gives: "f:2: not TOML: a text does not end"),
        Case(#"a = "\d""#, gives: "f:1: not TOML: a `\\` begins no valid escape"),
        Case("a = 100/s", gives: "f:1: not TOML: there is more text"),
        Case("a = 01", gives: "f:1: not TOML: a value"),
        Case("a = 99999999999999999999", gives: "f:1: not TOML: a value"),
        Case("a = “x”", gives: "f:1: not TOML: a value"),
        Case("a = [1\n2]", gives: "f:2: not TOML: the list that begins on line 1"),
        Case("a = " + String(repeating: "[", count: 9999), gives: "f:1: values are nested more than 32"),
        Case(String(repeating: "a.", count: 9999), gives: "f:1: values are nested more than 32"),
    ]

    @Test("a mistake is reported with its line", arguments: errors)
    func refuses(_ sample: Case) {
        #expect(
            failure { try TOMLReader.document(in: SourceFile(sample.input, path: "f")) }.hasPrefix(
                sample.expected))
    }

    private static func text(_ value: TOMLValue) -> String {
        switch value.kind {
        case .text(let text): "<\(text)>"
        case .integer(let number): "\(number)"
        case .flag(let flag): "\(flag)"
        case .other: "?"
        case .array: "[\(value.items.map(text).joined(separator: " "))]"
        case .table: "{\(value.entries.map { "\($0.key)=\(text($0.value))" }.joined(separator: " "))}"
        }
    }
}
