import ConfigurationSupport
import FilterService
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
import Testing

@Suite("The model in the filter")
struct ModelPartTests {
    private func text(_ model: String) -> String {
        ConfigurationFixture.text("filter: {mode: on, rules: {mode: off}, model: {\(model)}}")
    }

    @Test("the mode decides whether the finding exists and counts", arguments: CheckMode.allCases)
    func modes(mode: CheckMode) throws {
        let configuration = try ConfigurationFixture.parse(text("mode: \(mode.rawValue)"))
        let (now, octets) = (Timestamp(seconds: 0), MessageOctets([]))
        let part = ModelPart(FilterEnvironment { now })
        part.adopt(configuration)
        var result = CheckResult()
        part.examine(
            ExaminedMessage(context: MailContext(receivedAt: now), octets: octets, view: MessageView(octets)),
            result: &result)
        #expect(result.findings.map(\.isWatched) == (mode == .off ? [] : [mode == .watch]))
        #expect((configuration.filter.model.threshold(falsePositiveRate: 0.002) != nil) == (mode == .on))
    }

    @Test(
        "a wrong file is reported with its path",
        arguments: [(9, "is not a model file"), (2 << 20, "too large")])
    func wrongFile(size: Int, cause: String) {
        let files = ConfigurationFixture.files(contents: [
            "/etc/chappe/own.bin": String(repeating: "x", count: size)
        ])
        let problems = ConfigurationFixture.problems(text("file: own.bin"), files: files)
        #expect(problems.contains { $0.contains("/etc/chappe/own.bin") && $0.contains(cause) })
    }
}
