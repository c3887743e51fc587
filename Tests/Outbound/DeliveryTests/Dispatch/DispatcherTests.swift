import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("A message's way out")
struct DispatcherTests {
    @Test("a message goes to a host of the best rank and leaves the queue")
    func delivers() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        let deliveries = fixture.dialer.deliveries
        #expect(deliveries.count == 1)
        #expect(["mx1.to.example", "mx2.to.example"].contains(deliveries.first?.target.hostName))
        #expect(deliveries.first?.content == Array("Subject: x\r\n\r\nHi\r\n".utf8))
        #expect(fixture.store.contents.envelopes.isEmpty)
        #expect(fixture.events.lines.contains { $0.contains("\"delivery\"") })
    }

    @Test("a message that awaits an erasure waits for it, and other mail goes on")
    func awaitsErasure() async {
        let (fixture, isErased) = (DeliveryFixture(), Flag())
        fixture.dispatcher.awaitsErasure.set { $0.recipients.count == 2 && !isErased.isRaised }
        await fixture.run {
            let waiting = fixture.accept(to: ["a@to.example", "b@to.example"])
            let other = fixture.accept(to: ["c@to.example"])
            await fixture.until { $0.removed.contains(other) }
            await fixture.pass(.seconds(3))
            #expect(fixture.dialer.deliveries.count == 1)
            isErased.raise()
            await fixture.wait(upTo: .seconds(600)) { fixture.store.contents.removed.contains(waiting) }
            #expect(fixture.dialer.deliveries.count == 2)
        }
    }

    @Test("recipients of one domain share a transaction, those of another have their own")
    func groups() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example", "b@single.example", "c@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        let recipients = fixture.dialer.deliveries.map {
            $0.transaction.recipients.map(\.mailbox.description)
        }
        #expect(Set(recipients) == [["a@to.example", "c@to.example"], ["b@single.example"]])
    }

    @Test("a connection is used again for the next message")
    func reuses() async {
        let fixture = DeliveryFixture()
        await fixture.run {
            for number in 1...5 {
                let id = fixture.accept(to: ["user\(number)@single.example"])
                await fixture.until { $0.removed.contains(id) }
                await fixture.untilIdleConnection()
            }
        }
        #expect(fixture.dialer.deliveries.count == 5)
        #expect(fixture.dialer.dials.count == 1)
    }

    @Test("a deferred message is tried again when its wait is over")
    func retries() async {
        let wasHere = Flag()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            defer { wasHere.raise() }
            return !wasHere.isRaised
                ? .allRefused(transaction, Reply(450, EnhancedStatus(4, 2, 0), "greylisted"), command: "RCPT")
                : .allTaken(transaction)
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply?.code == 450)
            let due = fixture.store.contents.envelopes[id]?.recipients[0].progress.nextAttempt
            #expect(due == fixture.clock.now + .seconds(300))
            await fixture.idle()
            fixture.clock.advance(by: .seconds(150))
            fixture.clock.advance(by: .seconds(151))
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.deliveries.count == 2)
    }

    @Test("a smarthost that restarts costs seconds: who met it goes on with who waits for it")
    func routeRestarts() async {
        let isBack = Flag()
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            guard isBack.isRaised else { throw .notConnected(detail: "refused") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.routes.setRoute(
                .smarthost(SmarthostRoute(hosts: [HostPort(host: "198.51.100.1", port: 25)])),
                for: "to.example")
        }
        await fixture.run {
            let tried = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[tried]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            fixture.accept(to: ["b@to.example"])
            isBack.raise()
            let begun = fixture.clock.now
            while fixture.dispatcher.status.waiting > 0, fixture.clock.now - begun < .seconds(4) {
                await fixture.pass(.milliseconds(250))
            }
            // An entry is ready, not in flight, while its connection is being opened.
            while case let status = fixture.dispatcher.status, status.ready + status.inFlight > 0 {
                await Task.yield()
            }
            #expect(fixture.dialer.deliveries.count == 2)
        }
    }

    @Test(
        "a message that breaks its smarthost's connections waits its own time, and is not the first on each",
        arguments: [false, true])
    func breaksConnections(afterDot: Bool) async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allLost(transaction, afterDot: afterDot)
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.routes.setRoute(
                .smarthost(SmarthostRoute(hosts: [HostPort(host: "198.51.100.1", port: 25)])),
                for: "to.example")
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let due = fixture.store.contents.envelopes[id]?.recipients[0].progress.nextAttempt
            #expect(due == fixture.clock.now + .seconds(300))
        }
    }

    @Test("a refused recipient is reported to the sender, the others are delivered")
    func bounces() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .each(transaction) {
                $0.mailbox.localPart == "gone"
                    ? .refused(Reply(550, EnhancedStatus(5, 1, 1), "no such user"), command: "RCPT")
                    : .delivered(Reply(250, nil, "ok"))
            }
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["gone@to.example", "here@to.example"])
            await fixture.until { $0.removed.count == 2 && $0.removed.contains(id) }
        }
        let report = fixture.dialer.deliveries.first { $0.transaction.reversePath == ReversePath.null }
        #expect(report?.transaction.recipients.map(\.mailbox) == [mailbox("sender@from.example")])
        let text = String(decoding: report?.content ?? [], as: UTF8.self)
        #expect(text.contains("Final-Recipient: rfc822; gone@to.example"))
        #expect(text.contains("Status: 5.1.1"))
        #expect(!text.contains("here@to.example"))
    }

    @Test(
        "a failed bounce goes to quarantine, and is a warning only if its recipient exists",
        arguments: [true, false])
    func doubleBounce(exists: Bool) async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allRefused(transaction, Reply(550, EnhancedStatus(5, exists ? 7 : 1, 1), "no"), command: "RCPT")
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            fixture.accept(to: ["gone@to.example"])
            await fixture.until { $0.removed.count == 2 }
        }
        #expect(fixture.dialer.deliveries.count == 2)
        #expect(fixture.dispatcher.status.counters.doubleBounces == 1)
        let status = fixture.dispatcher.status
        #expect([status.undeliverableBounces, status.unreturnable] == (exists ? [1, 0] : [0, 1]))
        #expect(
            fixture.store.contents.envelopes.values.map { $0.quarantine?.findings.first } == [
                "undeliverable bounce"
            ])
        #expect(fixture.events.lines.contains { $0.contains("\"doubleBounce\"") })
    }

    @Test("what was offered to another node is not attempted after a start")
    func leavesOffersAlone() async throws {
        let fixture = DeliveryFixture()
        let content = "x: y\r\n\r\n"
        var offered = fixture.envelope(to: ["a@to.example"], content: content)
        let receiver = try #require(NodeID(octets: [UInt8](repeating: 1, count: 32)))
        offered.offered = Envelope.Handover(receiver, epoch: 1)
        let own = fixture.envelope(to: ["b@to.example"], content: content)
        for envelope in [offered, own] { fixture.store.plant(envelope, content: Array(content.utf8)) }
        await fixture.run {
            _ = await Task.detached { try? fixture.dispatcher.rebuild() }.value
            #expect(fixture.dispatcher.status.messages == 1)
            fixture.clock.advance(by: .seconds(1))
            await fixture.until { $0.removed.count == 1 }
        }
        #expect(fixture.dialer.deliveries.map { $0.transaction.recipients[0].mailbox.localPart } == ["b"])
        #expect(fixture.store.contents.envelopes[offered.id] == offered)
    }

    @Test("a start delivers what the store holds, once, though the same mail arrives meanwhile")
    func rebuilds() async {
        let fixture = DeliveryFixture()
        var ids: [QueueID] = []
        for number in 0..<2_000 {
            let envelope = fixture.envelope(to: ["u\(number)@to.example"], content: "x: y\r\n\r\n")
            fixture.store.plant(envelope, content: Array("x: y\r\n\r\n".utf8))
            ids.append(envelope.id)
        }
        let planted = ids
        await fixture.run {
            async let rebuilt = Task.detached { try fixture.dispatcher.rebuild() }.value
            for id in planted.prefix(500) {
                if let envelope = fixture.store.contents.envelopes[id] {
                    fixture.dispatcher.arrived(envelope, content: [Array("x: y\r\n\r\n".utf8)])
                }
            }
            let report = try? await rebuilt
            #expect(report.map { $0.messages <= 2_000 } == true)
            while fixture.store.contents.removed.count < 2_000 { await fixture.pass(.milliseconds(250)) }
        }
        #expect(fixture.dialer.deliveries.count == 2_000)
        #expect(
            Set(fixture.dialer.deliveries.map { $0.transaction.recipients[0].mailbox.localPart }).count
                == 2_000
        )
    }
}
