import ClusterInterface
import ConfigurationSupport
import FilterPolicy
import FilterValues
import MailValues
import NodeConfiguration
import SpamModel
import Synchronization
import TestSupport

@testable import FilterService

/// A site, example.org, whose filter finds what the test says.
final class HistoryScene: Sendable {
    let cluster: FakeCluster
    let filter: MailFilter
    private let given = GivenPart()

    init(_ learning: String = "", tag: String = "5", member: Int = 0, of cluster: FakeCluster? = nil) throws {
        let cluster = cluster ?? FakeCluster(members: 2)
        var environment = FilterEnvironment { cluster.clock.now }
        (environment.cluster, environment.store) = (cluster[member], MemoryQueue())
        environment.isRestricted = { [given] _ in given.isRestricted.load(ordering: .relaxed) }
        self.cluster = cluster
        filter = MailFilter(
            environment, parts: [given, CorrespondentPart(environment)], senders: SenderPart(environment))
        let text = """
            relay: {domains: {example.org: {recipients: any}}}
            filter: {mode: on, model: {mode: off}, authentication: {server-name: mx.example.org},
              learning: {\(learning)}, thresholds: {incoming: {tag: \(tag), quarantine: 10, reject: 15}}}
            """
        filter.adopt(try ConfigurationFixture.parse(ConfigurationFixture.text(text)))
    }

    var teachers: [String] { filter.lessonList(limit: .max, withContent: false).lessons.map(\.by).sorted() }

    func restrict(_ isRestricted: Bool) { given.isRestricted.store(isRestricted, ordering: .relaxed) }

    func wait(days: Int) { cluster.clock.advance(by: .seconds(days * 86_400)) }

    /// Mail from example.org is outgoing.
    @discardableResult
    func send(
        from: String, to: String = "ann@example.org", _ fields: String = "", text: String = "It moves.",
        finding findings: [Finding] = [], isAuthenticated: Bool = true, client: String = "192.0.2.1"
    ) async -> Verdict {
        var context = MailContext(receivedAt: cluster.clock.now)
        (context.id, context.client) = (QueueID("01MASBP76ZTQPMY6W9S3S60WT8"), IPAddress(client))
        context.recipients = [to].compactMap(Mailbox.init(written:))
        context.direction = from.hasSuffix("@example.org") ? .outgoing : .incoming
        var result = CheckResult(findings: findings)
        if isAuthenticated, context.direction == .incoming { result.circumstances = .authenticated }
        given.result.withLock { [result] in $0 = result }
        let octets = MessageOctets(Array("From: \(from)\r\n\(fields)\r\n\(text)\r\n".utf8))
        return await filter.assessAndCount(octets, context).verdict
    }

    /// Good mail to each of some recipients, once a week.
    func correspond(from: String, weeks: Int, recipients: Int = 6, _ fields: String = "") async {
        for _ in 0..<weeks {
            for number in 0..<recipients { await send(from: from, to: "user\(number)@example.org", fields) }
            wait(days: 7)
        }
    }
}

extension Verdict {
    var names: [String] { sheet.lines.map(\.finding.name).sorted() }
}

private final class GivenPart: FilterPart {
    let result = Mutex(CheckResult())
    let isRestricted = Atomic(false)

    func adopt(_ configuration: Configuration) {}
    func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        result.merge(self.result.withLock { $0 })
    }
}
