import ConfigurationSupport
import RoutingPolicy
import Testing

@testable import HostSystem
@testable import NodeConfiguration

@Suite("Mistakes in recipients and passwords that would refuse mail or fail later")
struct RecipientMistakeTests {
    private static func text(_ domains: String) -> String {
        ConfigurationFixture.text("relay: {domains: {\(domains)}}\n")
    }

    @Test(
        "an address that a pattern for the names below its domain does not cover brings a warning",
        arguments: ["[user5@firma.example]", "user5@firma.example", "{file: list}"])
    func subdomains(_ recipients: String) {
        let files = ConfigurationFixture.files(contents: ["/etc/chappe/list": "anna\nuser5@firma.example\n"])
        let below = ".firma.example: {recipients: \(recipients)}"
        let problems = ConfigurationFixture.problems(Self.text(below), files: files)
        #expect(problems.count == 1 && problems[0].contains("warning: "), "\(problems)")
        #expect(problems.first?.contains("mail for `user5@firma.example` is refused") == true, "\(problems)")
        #expect(problems.first?.contains("add `firma.example` to `relay.domains`") == true, "\(problems)")

        let both = "\(below), firma.example: {recipients: \(recipients)}"
        #expect(ConfigurationFixture.problems(Self.text(both), files: files) == [])
        let names = ".firma.example: {recipients: [user5]}"
        #expect(ConfigurationFixture.problems(Self.text(names)) == [])
    }

    private static func parse(_ recipients: String, _ list: String) throws -> Configuration {
        try ConfigurationFixture.parse(
            text("Firma.example: {recipients: \(recipients)}"),
            files: ConfigurationFixture.files(contents: ["/etc/chappe/list": list]))
    }

    @Test("a file that has lost all its recipients is a warning at the start and an error at a reload")
    func emptiedLists() throws {
        let full = try Self.parse("{file: list}", "\"mail\"\n\"anna@firma.example\"\n")
        let empty = try Self.parse("{file: list}", "\"mail\"\n")
        #expect(empty.warnings.map(\.message).contains { $0.contains("/etc/chappe/list has no recipient") })
        let problems = empty.emptiedLists(since: full)
        #expect(problems.map(\.severity) == [.error])
        #expect(problems.first?.line == 8)
        #expect(problems.first?.message.contains("write `recipients: []`") == true, "\(problems)")

        #expect(empty.emptiedLists(since: empty) == [] && full.emptiedLists(since: empty) == [])
        #expect(try Self.parse("[]", "").emptiedLists(since: full) == [])
    }

    @Test(
        "a file that has lost most of its recipients is an error at a reload, unless `at-least` allows that")
    func shrunkLists() throws {
        func list(_ count: Int, _ more: String = "") throws -> Configuration {
            try Self.parse("{file: list\(more)}", (0..<count).map { "u\($0)\n" }.joined())
        }
        let (full, least) = (try list(100), RecipientFile.lostLeast)
        let problems = try list(49).emptiedLists(since: full)
        #expect(problems.map { $0.message.contains("had 100 recipients and now has 49") } == [true])
        #expect(try list(50).emptiedLists(since: full) == [])
        #expect(try list(1).emptiedLists(since: list(least)) == [])
        #expect(try list(1).emptiedLists(since: list(least + 1)).count == 1)
        #expect(try list(49, ", at-least: 49").emptiedLists(since: full) == [])
        #expect(throws: ConfigurationError.self) { try list(48, ", at-least: 49") }
    }

    @Test(
        "what stands around a password brings a warning that does not tell it",
        arguments: [
            ("[smtp.provider.example]:587 firma:s3cret", "sasl_passwd"),
            ("smtp.provider.example firma:s3cret", "sasl_passwd"),
            ("firma:s3cret", "the user's name"),
            ("\u{201C}s3cret\u{201D}", "quotation marks"), ("\u{201E}s3cret\u{201C}", "quotation marks"),
            ("\"s3cret\"", "quotation marks"),
        ])
    func passwords(_ secret: String, _ words: String) throws {
        let doubt = try #require(SecretText.doubt(about: secret, user: "firma"))
        #expect(doubt.contains(words) && !doubt.contains("s3cret"), "\(doubt)")
    }

    @Test(
        "a password may hold blanks, colons and quotation marks",
        arguments: ["correct horse: battery", "a:b", "it's", "\"", "x. y:z!"])
    func soundPasswords(_ secret: String) {
        #expect(SecretText.doubt(about: secret, user: "firma") == nil)
    }
}
