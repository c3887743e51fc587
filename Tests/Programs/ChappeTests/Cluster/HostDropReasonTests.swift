import ArgumentParser
import Testing

@testable import chappe

@Suite("The reason that `host release` records")
struct HostDropReasonTests {
    @Test(
        "deleted mail is not recorded as released",
        arguments: [
            ([], "released by an operator"), (["--drop"], "dropped by an operator"),
            (["--drop", "--reason", "abuse"], "abuse"),
        ] as [([String], String)])
    func reason(options: [String], expected: String) throws {
        #expect(try HostReleaseCommand.parse(["192.0.2.1"] + options).decisionReason == expected)
    }
}
