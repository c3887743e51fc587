import MailValues
import Testing

@testable import RoutingPolicy

@Suite("Files of aliases")
struct AliasFileTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let text: String
        /// `name: target target`, one for each alias.
        let aliases: [String]
        /// `line: a word of the message`
        let problems: [String]
        init(_ text: String, _ aliases: [String], problems: [String] = []) {
            self.text = text
            self.aliases = aliases
            self.problems = problems
        }
        var testDescription: String { text }
    }

    private static func words(_ alias: Alias) -> String {
        let targets = alias.targets.map { target in
            switch target {
            case .name(let name): name
            case .address(let mailbox): mailbox.description
            }
        }
        return "\(alias.name): \(targets.joined(separator: " "))"
    }

    @Test(
        "reads what sendmail and Postfix read, and names the line of what it cannot use",
        arguments: [
            Case("root: anna@example.org\n", ["root: anna@example.org"]),
            Case("Root : anna@Example.ORG, bob\r\nnews: root", ["root: anna@example.org bob", "news: root"]),
            Case(
                "root: anna@example.org,\n\tbob@example.org\n# all\n  carl\n",
                [
                    "root: anna@example.org bob@example.org carl"
                ]),
            Case("# root: nobody\n\n   # more\nroot:anna # the boss\n", ["root: anna"]),
            Case("\"first last\": \"a, b\"@example.org\n", ["first last: \"a, b\"@example.org"]),
            Case("root: Anna <anna@example.org>, <bob>\n", ["root: anna@example.org bob"]),
            Case("root: anna@bücher.example\n", ["root: anna@xn--bcher-kva.example"]),
            Case(
                "list: \"|/usr/bin/program -x, y\"\nnobody: /dev/null\nall: :include:/etc/all, anna\nroot: \\root, bob\n",
                ["all: anna", "root: bob"], problems: ["1: command", "2: file", "3: :include:", "4: mailbox"]),
            Case("root anna@example.org\nbob: carl\n", ["bob: carl"], problems: ["1: colon"]),
            Case("root: anna bob\n", [], problems: ["1: comma"]),
            Case("root: a\nROOT: b\n  c\n", ["root: a"], problems: ["2: line 1"]),
            Case("  anna\nroot: a\n", ["root: a"], problems: ["1: begins with a space"]),
            Case("a@example.org: b\nroot: a\n", ["root: a"], problems: ["1: not a valid local name"]),
            Case("", []),
        ])
    func reads(_ sample: Case) throws {
        let file = AliasFile(parsing: try FileText(Array(sample.text.utf8)))
        #expect(file.entries.map { Self.words($0.alias) } == sample.aliases)
        #expect(file.problems.count == sample.problems.count, "\(file.problems)")
        for (problem, words) in zip(file.problems, sample.problems) {
            let parts = words.split(separator: ":", maxSplits: 1)
            #expect("\(problem.line)" == parts[0])
            #expect(problem.message.contains(parts[1].dropFirst()), "\(problem.message)")
        }
    }

    @Test("a comment in Latin-1 behind an alias costs nothing; a target in it is named")
    func readsLatin1() throws {
        func file(_ text: String) throws -> AliasFile {
            AliasFile(parsing: try FileText(text.unicodeScalars.map { UInt8($0.value) }))
        }
        let commented = try file("root: anna # für alle\n")
        #expect(commented.entries.map { Self.words($0.alias) } == ["root: anna"])
        #expect(commented.problems == [])
        let named = try file("root: jürgen\nnews: anna\n")
        #expect(named.entries.map { Self.words($0.alias) } == ["news: anna"])
        #expect(named.problems == [AliasFile.Problem(line: 1, message: FileText.guessRemedy)])
    }
}
