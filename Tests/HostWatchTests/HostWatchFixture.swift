import AdminProtocol
import ConfigurationSupport
import Delivery
import FilterService
import FilterValues
import HostProfiles
import Intake
import MailValues
import MessageAnalysis
import QueueEngine
import Telemetry
import TestSupport

@testable import HostWatch

/// Members with queues in memory. Nothing is delivered, and no background task runs.
struct HostWatchFixture {
    static let client = Network("192.0.2.7")!.address

    let cluster: FakeCluster
    let queues: [MemoryQueue]
    private(set) var nodes: [HostWatch] = []
    private var dispatchers: [Dispatcher] = []
    private let ids: QueueIDSource

    init(_ settings: String = "mode: on", queues: [MemoryQueue] = [MemoryQueue()]) throws {
        var random = SystemRandomNumberGenerator()
        (cluster, self.queues, ids) = (
            FakeCluster(members: queues.count), queues, QueueIDSource(using: &random)
        )
        let configuration = try ConfigurationFixture.parse(
            ConfigurationFixture.text("filter: {mode: on, model: {mode: off}, hosts: {\(settings)}}"))
        let (clock, events) = (cluster.clock, EventCollector())
        for (index, queue) in queues.enumerated() {
            let dispatcher = Dispatcher(
                settings: DeliverySettings(
                    hostName: Domain("mx.example.org"), postmaster: Self.mailbox("postmaster")
                ) { _ in false },
                seams: DeliverySeams(
                    store: queue, resolver: ZoneResolver(), dialer: ScriptedDialer(), events: events,
                    clock: clock),
                seed: 1)
            _ = try dispatcher.rebuild()
            let node = HostWatch(
                .init(cluster: cluster[index], store: queue, events: events) { clock.now },
                metrics: MetricRegistry())
            node.attach(dispatcher)
            node.adopt(configuration)
            nodes.append(node)
            dispatchers.append(dispatcher)
        }
    }

    static func mailbox(_ name: String) -> Mailbox { Mailbox(localPart: name, domain: Domain("example.org")) }

    /// Reports messages to the watch, as the filter does.
    func send(
        _ count: Int = 1, as account: String = "anna", on node: Int = 0, score: Double = 0,
        recipients: Int = 1, findings: [Finding] = []
    ) {
        var context = MailContext(receivedAt: cluster.clock.now)
        (context.direction, context.client, context.account) = (.submission, Self.client, account)
        context.recipients = Array(repeating: Self.mailbox("bob"), count: recipients)
        let octets = MessageOctets(Array("Subject: Cheap pills\r\n\r\ntext\r\n".utf8))
        let message = ExaminedMessage(context: context, octets: octets, view: MessageView(octets))
        for _ in 0..<count {
            nodes[node].decided(
                message, result: CheckResult(findings: findings), score: score, actions: [.accept])
        }
    }

    /// The next hop refuses so many different addresses; each call begins with the same ones.
    func bounce(_ envelope: Envelope, addresses: Int) {
        for number in 1...addresses {
            nodes[0].refused(
                Self.mailbox("nobody\(number)"), of: envelope,
                with: Reply(550, EnhancedStatus(5, 1, 1), "no such user"))
        }
    }

    @discardableResult
    func enqueue(as account: String = "anna", on node: Int = 0, to name: String = "bob") -> Envelope {
        let now = cluster.clock.now
        let envelope = Envelope(
            id: ids.next(at: now), acceptedAt: now, reversePath: .mailbox(Self.mailbox(account)),
            recipients: [Recipient(mailbox: Self.mailbox(name))], sizeOctets: 1,
            origin: Envelope.Origin(listener: "submission", client: Self.client, account: account))
        queues[node].plant(envelope, content: [0x78])
        dispatchers[node].arrived(envelope, content: [])
        return envelope
    }

    @discardableResult
    func decide(_ kind: Ruling.Kind, seconds: Int? = nil) async throws -> HostChangeAnswer {
        try await nodes[0].decide(
            kind, HostChange(.account("anna"), reason: "test", seconds: seconds), by: "operator:0")
    }

    func decideWhileSecondIsDown(_ kinds: [Ruling.Kind]) async throws {
        cluster.setAlive(false, member: 1)
        for kind in kinds {
            cluster.clock.advance(by: .seconds(10))
            try await decide(kind)
        }
        cluster.clock.advance(by: .seconds(10))
        cluster.setAlive(true, member: 1)
        await nodes[1].catchUp(waiting: .seconds(3600))
    }

    func restriction(of account: String = "anna") -> Restriction {
        nodes[0].row(of: .account(account)).restriction
    }

    /// Makes the account known, with a busiest hour of one recipient.
    func learnHabits() {
        send()
        nodes[0].learn()
        cluster.clock.advance(by: .seconds(86_400))
        nodes[0].learn()
    }

    /// `sender>recipient` of all queued mail; `!` marks a hold.
    var queued: [String] {
        queues.flatMap(\.contents.envelopes.values).map {
            "\($0.origin.account ?? "")>\($0.recipients[0].mailbox.localPart)\($0.holds.isEmpty ? "" : "!")"
        }.sorted()
    }
}
