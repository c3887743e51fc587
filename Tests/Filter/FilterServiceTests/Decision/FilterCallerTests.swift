import ConfigurationSupport
import FilterPolicy
import FilterValues
import HostSystem
import MailValues
import NodeConfiguration
import Testing

@testable import FilterService

@Suite("The filter and its callers")
struct FilterCallerTests {
    /// Its query gives the points, but only if it does not run on the disk executor.
    private final class Scorer: FilterPart {
        let points: Double

        init(_ points: Double) { self.points = points }

        func adopt(_ configuration: Configuration) {}

        func query(for message: ExaminedMessage) -> Query? {
            { [points] in
                let executor = withUnsafeCurrentTask { $0?.unownedTaskExecutor }
                guard executor != DiskExecutor.shared.asUnownedTaskExecutor() else { return CheckResult() }
                var result = CheckResult()
                result.findings = [Finding("test.points", weight: points, evidence: "seen")]
                return result
            }
        }
    }

    private func verdict(points: Double) async throws -> NeighbourVerdict {
        let environment = FilterEnvironment { Timestamp(seconds: 1000) }
        let filter = MailFilter(environment, parts: [Scorer(points)], senders: SenderPart(environment))
        let text = "filter: {mode: on, model: {mode: off}, thresholds: {incoming: {greylist: 3, tag: 5}}}"
        filter.adopt(try ConfigurationFixture.parse(ConfigurationFixture.text(text)))
        var context = MailContext(receivedAt: Timestamp(seconds: 1000))
        context.recipients = [Mailbox(localPart: "ann", domain: Domain("example.org"))]
        return await filter.verdict(
            forNeighbour: MessageOctets(Array("Subject: x\r\n\r\n".utf8)), context, askedBy: "test")
    }

    @Test("a query does not run on the caller's executor")
    func executor() async throws {
        let task = Task(executorPreference: DiskExecutor.shared) { try await verdict(points: 1) }
        #expect(try await task.value.sheet.score == 1)
    }

    @Test("greylisted mail is spam for another server if it would be tagged", arguments: [4.0, 6])
    func greylisted(points: Double) async throws {
        let verdict = try await verdict(points: points)
        #expect(verdict.action == .greylist && verdict.isSpam == (points > 5))
    }
}
