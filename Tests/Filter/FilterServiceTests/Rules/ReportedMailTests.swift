import ConfigurationSupport
import FilterPolicy
import FilterService
import FilterValues
import Foundation
import MailValues
import MessageAnalysis
import NodeConfiguration
import Testing

@Suite("Good mail that other filters took for spam")
struct ReportedMailTests {
    private static let folder = URL(filePath: #filePath).appending(path: "../../../../Scripts/Reports")
        .standardized

    @Test("the shipped rules and model tag no authenticated notice, report or encrypted letter")
    func staysUntagged() throws {
        let configuration = try ConfigurationFixture.parse(ConfigurationFixture.text("filter: {mode: on}"))
        let threshold = try #require(configuration.filter.model.threshold(falsePositiveRate: 0.002))
        let now = Timestamp(seconds: 1_800_000_000)
        let parts: [any FilterPart] = [
            RulePart(FilterEnvironment { now }), ModelPart(FilterEnvironment { now }),
        ]
        for part in parts { part.adopt(configuration) }
        for name in ["password-reset", "identity-check", "login-code", "dmarc-report", "encrypted"] {
            let text = try String(contentsOf: Self.folder.appending(path: "\(name).eml"), encoding: .utf8)
            let octets = MessageOctets(Array(text.replacingOccurrences(of: "\n", with: "\r\n").utf8))
            let view = MessageView(octets)
            let domain = view.from.first?.host?.name ?? ""
            var context = MailContext(receivedAt: now)
            (context.client, context.helloName) = (IPAddress("198.51.100.77"), "mail.\(domain)")
            context.reverseName = .confirmed("mail.\(domain)")
            var result = CheckResult()
            result.circumstances = .authenticated
            for part in parts {
                part.examine(ExaminedMessage(context: context, octets: octets, view: view), result: &result)
            }
            let pass: SenderFinding =
                SenderFinding.wellKnownSenders.contains(domain) ? .wellKnownPass : .dmarcPass
            let counted = result.findings.filter { !$0.silencedBy.contains(.authenticated) }
            let score = counted.map(\.weight).reduce(pass.kind.weight, +)
            #expect(score < threshold, "\(name): \(counted)")
        }
    }
}
