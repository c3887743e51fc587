import ConfigurationSupport
import Testing
import Yams

@testable import NodeConfiguration

@Suite("Declaring a setting")
struct SettingDeclarationTests {
    private struct Scanner: Equatable {
        var timeout = Duration.seconds(30)
        var workers = 4
        var tags = ["spam"]
        var socket: String?

        static var settings: SettingTable<Self> {
            SettingTable<Self> {
                Setting("timeout", \.timeout, .duration(from: "1s", to: "5m"), "time for one scan")
                Setting("workers", \.workers, .count(1...64), "threads", .preset("8"), .needsRestart)
                Setting("tags", list: \.tags, .shortName, "tags to add")
                Setting(
                    "socket", optional: \.socket, .path, "The scanner's socket.", .example("s.sock"), .perNode
                )
            }
        }
    }

    private let problems = ProblemList()
    private let table = SettingTable<Scanner> { Setting("scanner", group: Scanner.settings, "Scans.") }

    private func read(_ text: String) throws -> Scanner {
        let paths = PathReader(
            directory: "/etc/chappe", files: ConfigurationFixture.files(), problems: problems)
        var scanner = Scanner()
        table.read(Section(try Yams.compose(yaml: text), path: "", paths: paths), into: &scanner)
        return scanner
    }

    @Test("given values are stored, and the other fields keep their defaults")
    func reads() throws {
        let scanner = try read("scanner: {timeout: 5m, socket: a}")
        #expect(scanner == Scanner(timeout: .seconds(300), socket: "/etc/chappe/a"))
        #expect(problems.values["scanner.timeout"] == KnownValue(inForce: "5m", usual: ["30s"]))
        #expect(try read("scanner: {tags: []}").tags == [])
        #expect(problems.all == [])
    }

    @Test("a misspelt name and a value out of range are reported")
    func reports() throws {
        #expect(try read("scanner: {wrokers: 2, timeout: 301s}") == Scanner())
        #expect(
            problems.inOrder.map(\.message) == [
                "unknown setting `scanner.wrokers`; did you mean `workers`?",
                "`scanner.timeout` expects a duration from 1s to 5m, such as 30s, not `301s`",
            ])
    }

    @Test("an option applies only to its own setting")
    func options() {
        #expect(table.restarts(from: Scanner(), to: Scanner(workers: 5, tags: [])) == ["scanner.workers"])
        #expect(table.entries(defaults: Scanner()).names { $0.comparison == .skipped } == ["scanner.socket"])
    }

    @Test("the example shows defaults, and marks the values that are not defaults")
    func example() {
        #expect(
            ExampleFile.lines(of: table.entries(defaults: Scanner())).joined(separator: "\n") == """
                # Scans.
                scanner:
                  timeout: 30s                     # time for one scan
                  workers: 8                       # threads [example] default: 4 [restart]
                  tags: [spam]                     # tags to add

                  # The scanner's socket.
                  #socket: s.sock
                """)
    }
}
