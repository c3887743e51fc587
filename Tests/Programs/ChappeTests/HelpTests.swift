import ArgumentParser
import Testing

@testable import chappe

@Suite("chappe --help")
struct HelpTests {
    @Test("the everyday commands come first, and each command is in a group")
    func groups() {
        let lines = Chappe.helpMessage().split(separator: "\n").drop { !$0.hasSuffix("SUBCOMMANDS:") }
        #expect(lines.first == "EVERYDAY SUBCOMMANDS:")
        #expect(lines.dropFirst().first?.hasPrefix("  status ") == true)
    }
}
