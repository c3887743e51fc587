import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("The start time and the expiry that a client has set", .timeLimit(.minutes(10)))
struct RequestedTimesTests {
    private let archive = mailbox("safe@archive.example")

    @Test("an expired message is returned, although its host would accept it")
    func expiry() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"]) {
                ($0.deadline, $0.expiry) = (fixture.clock.wallTime, fixture.clock.wallTime)
            }
            await fixture.until { $0.removed.contains(id) }
            let lines =
                fixture.store.contents.ledger[id]?.map { String(decoding: $0.line, as: UTF8.self) } ?? []
            #expect(lines.contains { $0.contains(#""kind":"expiration""#) })
            #expect(fixture.dialer.deliveries.allSatisfy { $0.transaction.reversePath == .null })
        }
    }

    @Test("a message with only a start time gets one attempt after its lifetime")
    func lateAttempt() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            let now = fixture.clock.wallTime
            let id = fixture.accept(to: ["a@single.example"]) {
                ($0.notBefore, $0.deadline) = (now - .seconds(1), now)
            }
            await fixture.until { $0.removed.contains(id) }
            #expect(fixture.dialer.deliveries.contains { $0.transaction.reversePath != .null })
        }
    }

    @Test("a retry does not send a message before its start time")
    func start() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            let start = fixture.clock.wallTime + .seconds(600)
            let id = fixture.accept(to: ["a@single.example"]) {
                ($0.notBefore, $0.deadline) = (start, start + .seconds(86_400))
            }
            await fixture.pass(.seconds(1))
            _ = try? await fixture.dispatcher.carryOut(
                OperationOrder(.retry, by: "operator:0", reason: "test"), on: .ids([id]))
            await fixture.untilIdleConnection()
            #expect(fixture.dialer.deliveries.isEmpty)
            await fixture.wait(upTo: .seconds(700)) { fixture.store.contents.removed.contains(id) }
            #expect(fixture.dialer.deliveries.count == 1 && fixture.clock.wallTime >= start)
        }
    }

    @Test("the delay warning counts from the start time")
    func warning() {
        var envelope = DeliveryFixture().envelope(to: ["a@single.example"], content: "")
        let start = envelope.acceptedAt + .seconds(86_400)
        (envelope.notBefore, envelope.deadline) = (start, start + .seconds(86_400))
        #expect(RetrySchedule().noticeAt(of: envelope) == start + .seconds(4 * 3600))
    }

    @Test("the archive's copy outlasts the expiry, and belongs to no mailing")
    func archiveCopy() throws {
        var envelope = DeliveryFixture().envelope(to: ["a@single.example"], content: "")
        let expiry = envelope.acceptedAt + .seconds(60)
        (envelope.deadline, envelope.archive, envelope.mailing) = (expiry, [archive], Mailing(label: "a"))
        envelope.addArchiveCopies()
        var random = SystemRandomNumberGenerator()
        let settlement = Settlement(
            of: envelope,
            results: [0, 1].map {
                RecipientResult(index: $0, kind: .deferred, reply: Reply(451, nil, "later"))
            },
            now: expiry, schedule: RetrySchedule(), failures: 0, random: &random)
        #expect(settlement.progress.map(\.progress.state) == [.bounced, .waiting])
        let rest = try #require(envelope.waitingCopies(id: envelope.id))
        #expect(rest.mailing == Mailing() && rest.deadline == nil)
    }
}
