import Bounces
import MailValues
import MessageFormat
import QueueEngine
import Services
import TestSupport
import Testing

@testable import BounceService

@Suite("A complaint after the history is gone")
struct OriginTests {
    private let cluster = FakeCluster()
    private let events = EventCollector()
    private let bob = Mailbox(localPart: "bob", domain: Domain("to.example"))

    private func service(secrets: [[UInt8]]) -> BounceService {
        var settings = BounceSettings()
        (settings.secrets, settings.feedbackAddresses) = (secrets, [bob])
        let context = ServiceContext(store: MemoryQueue(), cluster: cluster[0], events: events) { [cluster] in
            cluster.clock.now
        }
        let service = BounceService(context, lastRemoval: { _ in nil })
        service.adopt(settings) { _ in false }
        return service
    }

    /// The id and the origin of a message that is sent now.
    private func header(tenant: String, mailing: String = "März sale") throws -> (id: String, origin: String)
    {
        let now = cluster.clock.now
        var recipient = Recipient(mailbox: bob)
        recipient.approach = .init(sender: .tenant(tenant), aliases: [], receiver: nil)
        var envelope = Envelope(
            id: QueueID(at: now, entropyHigh: 0, entropyLow: 1), acceptedAt: now, reversePath: .mailbox(bob),
            recipients: [recipient], sizeOctets: 1,
            origin: .init(listener: "inside", account: "till-of-\(tenant)"))
        envelope.labels = .init(tenant: tenant, messageID: nil, metadata: nil)
        (envelope.mailing.label, envelope.pool) = (mailing, "news")
        let origin = try #require(
            service(secrets: [[1]]).originField(of: envelope, from: IPAddress("192.0.2.1")))
        let id = FeedbackID(message: envelope.id, recipient: bob.description, tenant: tenant).text(secret: [1]
        )
        return ("X-Bounce-ID: \(id)\r\n", String(decoding: origin.octets, as: UTF8.self))
    }

    /// Returns the event, from a node with an empty store and a new secret.
    private func complain(about header: String) async throws -> String {
        let report = [
            "Content-Type: multipart/report; report-type=feedback-report; boundary=b", "", "--b",
            "Content-Type: message/feedback-report", "", "Feedback-Type: abuse", "", "--b",
            "Content-Type: text/rfc822-headers", "", header, "--b--",
        ].joined(separator: "\r\n")
        let id = QueueID(at: cluster.clock.now, entropyHigh: 0, entropyLow: 2)
        #expect(try await service(secrets: [[2], [1]]).read(Array(report.utf8), hasSender: true, id: id))
        return try #require(events.lines.last)
    }

    @Test(
        "it names tenant, account, mailing, pool and address",
        arguments: ["März sale", String(repeating: "m", count: 200)])
    func late(mailing: String) async throws {
        let (id, origin) = try header(tenant: "acme", mailing: mailing)
        #expect(origin.split(separator: "\r\n").allSatisfy { $0.count <= 78 })
        cluster.clock.advance(by: .seconds(20 * 86_400))
        let line = try await complain(about: origin + id)
        #expect(
            line.contains(
                #""tenant":"acme","account":"till-of-acme","mailing":"\#(mailing)","source_pool":"news","source":"192.0.2.1""#
            ))
    }

    @Test("the field of another tenant's message, of an older one, or a changed one names nothing")
    func foreign() async throws {
        let old = try header(tenant: "acme").origin
        cluster.clock.advance(by: .seconds(86_400))
        let (id, origin) = try header(tenant: "acme")
        var changed = Array(origin.utf8)
        changed[60] = changed[60] == 0x41 ? 0x42 : 0x41
        for other in [try header(tenant: "beta").origin, old, String(decoding: changed, as: UTF8.self)] {
            #expect(try await !complain(about: other + id).contains("account"))
            #expect(try await complain(about: other + origin + id).contains("till-of-acme"))
        }
    }
}
