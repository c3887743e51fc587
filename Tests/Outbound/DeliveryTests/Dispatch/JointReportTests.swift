import DNSRecords
import MailValues
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Delivery

@Suite("One report of many destinations")
struct JointReportTests {
    private static let no = Reply(550, EnhancedStatus(5, 1, 1), "no")

    private static var resolver: ZoneResolver {
        ZoneResolver { zone in
            for number in 0..<6 { zone.addresses["d\(number).example"] = [address("192.0.2.\(number + 1)")] }
            zone.addresses["from.example"] = [address("192.0.2.99")]
        }
    }

    private static let recipients = (0..<6).map { "u@d\($0).example" }

    private func reports(_ fixture: DeliveryFixture) -> [String] {
        fixture.dialer.deliveries.filter { $0.transaction.reversePath == .null }.map {
            String(decoding: $0.content, as: UTF8.self)
        }
    }

    private func named(in report: String) -> [Int] {
        (0..<6).filter { report.contains("Final-Recipient: rfc822; u@d\($0).example\r\n") }
    }

    @Test("domains that refuse in the same round are told of together, with the last of them")
    func sameRound() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            transaction.reversePath == .null
                ? .allTaken(transaction) : .allRefused(transaction, Self.no, command: "RCPT")
        })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: Self.recipients)
            await fixture.until { $0.removed.contains(id) }
            await fixture.dialer.until { $1 == 7 }
            // Each destination has its own line, with the host that said so.
            let lines =
                fixture.store.contents.ledger[id]?.map { String(decoding: $0.line, as: UTF8.self) } ?? []
            let bounces = lines.filter { $0.contains("\"bounce\"") }
            #expect(bounces.count == 6)
            #expect(bounces.allSatisfy { $0.contains("\"address\"") })
        }
        #expect(reports(fixture).map(named) == [[0, 1, 2, 3, 4, 5]])
        #expect(fixture.dispatcher.status.counters.bounced == 6)
    }

    @Test("who is served is recorded at once; the report does not wait long for a slow one")
    func slowSibling() async {
        let gate = Gate()
        let dialer = ScriptedDialer(answering: { transaction, _, target in
            if transaction.reversePath == .null || target.address == address("192.0.2.1") {
                return .allTaken(transaction)
            }
            if target.address == address("192.0.2.6") { await gate.pass() }
            return .allRefused(transaction, Self.no, command: "RCPT")
        })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: Self.recipients)
            await gate.untilSomebodyWaits()
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.state == .delivered }
            while fixture.dispatcher.state.withLock({ $0.failureGroups[id]?.count ?? 0 }) < 4 {
                await Task.yield()
            }
            // Nobody of the others is called refused while the report of it may still grow.
            #expect(
                fixture.store.contents.envelopes[id]?.recipients.dropFirst().allSatisfy {
                    $0.progress.state == .waiting
                } == true)
            await fixture.pass(.seconds(6))
            await fixture.until {
                $0.envelopes[id]?.recipients[1...4].allSatisfy { $0.progress.state == .bounced } == true
            }
            gate.open()
            await fixture.until { $0.removed.contains(id) }
            await fixture.dialer.until { $1 == 8 }
        }
        #expect(Set(reports(fixture).map(named)) == [[1, 2, 3, 4], [5]])
    }

    @Test("who waits for a later attempt keeps nobody's report back")
    func waitingSibling() async {
        let dialer = ScriptedDialer(answering: { transaction, _, target in
            if transaction.reversePath == .null { return .allTaken(transaction) }
            let isLater = target.address == address("192.0.2.1")
            return .allRefused(transaction, isLater ? Reply(450, nil, "later") : Self.no, command: "RCPT")
        })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: Array(Self.recipients.prefix(2)))
            await fixture.until { contents in
                contents.envelopes[id]?.recipients.map(\.progress.state) == [.waiting, .bounced]
                    && contents.envelopes[id]?.recipients[0].progress.attempts == 1
            }
            await fixture.idle()
        }
        #expect(fixture.dispatcher.status.counters.reports == 1)
    }

    @Test("destinations whose time is up together are told of together")
    func expiry() async {
        let dialer = ScriptedDialer(
            greeting: { target throws(DialError) in
                if target.address != address("192.0.2.99") { throw .notConnected(detail: "refused") }
                return .everything
            })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: Self.recipients) { $0.deadline = fixture.clock.now + .seconds(600) }
            while !fixture.store.contents.removed.contains(id) {
                await fixture.pass(.seconds(1))
                await fixture.idle()
            }
            await fixture.until { $0.envelopes.isEmpty }
        }
        #expect(reports(fixture).map(named) == [[0, 1, 2, 3, 4, 5]])
        #expect(fixture.dispatcher.status.counters.expired == 6)
    }

    @Test("a stop does not forget what hosts have said")
    func stopped() async {
        let gate = Gate()
        let isAtGate = Flag()
        let dialer = ScriptedDialer(answering: { transaction, _, target in
            if target.address == address("192.0.2.1") {
                isAtGate.raise()
                await gate.pass()
            }
            return .allRefused(transaction, Self.no, command: "RCPT")
        })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        var id: QueueID?
        await fixture.run {
            let accepted = fixture.accept(to: Array(Self.recipients.prefix(3)))
            id = accepted
            while fixture.dispatcher.state.withLock({ $0.failureGroups[accepted]?.count ?? 0 }) < 2 {
                await Task.yield()
            }
            // After the stop, no transaction begins.
            while !isAtGate.isRaised { await Task.yield() }
            fixture.dispatcher.stop(grace: .seconds(1))
            await fixture.until {
                $0.envelopes[accepted]?.recipients.dropFirst().allSatisfy {
                    $0.progress.state == .bounced
                } == true
            }
            gate.open()
            await fixture.until { $0.removed.contains(accepted) }
        }
        // One for those two, one for the third, which ended alone.
        #expect(fixture.store.contents.envelopes.values.filter { $0.reversePath == .null }.count == 2)
        #expect(id.map { fixture.store.contents.removed.contains($0) } == true)
    }

    @Test("where the store takes no report, nothing of the joint outcome is recorded as over")
    func noSpace() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            transaction.reversePath == .null
                ? .allTaken(transaction) : .allRefused(transaction, Self.no, command: "RCPT")
        })
        let fixture = DeliveryFixture(resolver: Self.resolver, dialer: dialer)
        await fixture.run {
            let envelope = fixture.envelope(to: Self.recipients, content: "A: b\r\n\r\n")
            fixture.store.plant(envelope, content: Array("A: b\r\n\r\n".utf8))
            fixture.store.intakeRefusal = .full
            fixture.dispatcher.arrived(envelope, content: [])
            await fixture.until { contents in
                contents.envelopes[envelope.id]?.recipients.allSatisfy { $0.progress.attempts == 1 } == true
            }
            await fixture.idle()
            #expect(
                fixture.store.contents.envelopes[envelope.id]?.recipients.allSatisfy {
                    $0.progress.state == .waiting && $0.progress.nextAttempt != nil
                } == true)
            #expect(fixture.dispatcher.status.waiting == 6)
            fixture.store.intakeRefusal = nil
            while !fixture.store.contents.removed.contains(envelope.id) { await fixture.pass(.seconds(60)) }
            await fixture.until { $0.envelopes.isEmpty }
        }
        #expect(reports(fixture).flatMap(named).sorted() == [0, 1, 2, 3, 4, 5])
        #expect(fixture.dispatcher.status.counters.bounced == 6)
    }
}
