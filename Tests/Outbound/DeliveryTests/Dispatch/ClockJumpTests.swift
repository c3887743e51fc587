import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("A clock that is set")
struct ClockJumpTests {
    private static func dialer(_ isBack: Flag) -> ScriptedDialer {
        ScriptedDialer(greeting: { _ throws(DialError) in
            guard isBack.isRaised else { throw .notConnected(detail: "refused") }
            return .everything
        })
    }

    @Test(
        "a clock that was ahead while the next hop was down makes no mail wait once both are right",
        arguments: [Duration.seconds(3600), .seconds(30 * 86_400)])
    func wasAhead(ahead: Duration) async {
        let isBack = Flag()
        let fixture = DeliveryFixture(dialer: Self.dialer(isBack))
        fixture.clock.setWall(ahead: ahead)
        let begun = fixture.clock.now
        await fixture.run {
            let first = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[first]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            fixture.clock.setWall(ahead: .zero)
            isBack.raise()
            let second = fixture.accept(to: ["b@single.example"])
            await fixture.wait(upTo: .seconds(7200)) {
                fixture.store.contents.removed.contains(first)
                    && fixture.store.contents.removed.contains(second)
            }
            #expect(fixture.store.contents.removed.count == 2)
            #expect(fixture.clock.now - begun <= .seconds(600))
        }
    }

    @Test("mail that came while the clock was years behind has its whole lifetime")
    func wasBehind() async {
        let fixture = DeliveryFixture(dialer: Self.dialer(Flag()))
        fixture.clock.setWall(ahead: .seconds(-6 * 365 * 86_400))
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            fixture.clock.setWall(ahead: .zero)
            await fixture.wait(upTo: .seconds(3 * 3600)) {
                (fixture.store.contents.envelopes[id]?.recipients[0].progress.attempts ?? 0) > 1
            }
            let envelope = fixture.store.contents.envelopes[id]
            #expect(envelope?.recipients[0].progress.state == .waiting)
            // The next start finds an age that is right.
            let age = envelope.map { fixture.clock.now - $0.acceptedAt } ?? .zero
            #expect(age < .seconds(4 * 3600))
            #expect(envelope?.delayNotifiedAt == nil)
        }
        #expect(fixture.dispatcher.status.counters.expired == 0)
    }

    @Test(
        "mail that waited while the node was off is returned in time; a clock that was years behind costs none",
        arguments: [(days: 5, untried: 0), (days: 11, untried: 7), (days: 6 * 365, untried: 6 * 365)])
    func untriedBeforeStart(days: Int, untried: Int) async {
        let isReturned = untried < 365
        let fixture = DeliveryFixture(dialer: Self.dialer(Flag()))
        let content = "x: y\r\n\r\n"
        var envelope = fixture.envelope(to: ["a@single.example"], content: content)
        let accepted = fixture.clock.now - .seconds(days * 86_400)
        envelope.acceptedAt = accepted
        envelope.recipients[0].progress.attempts = 3
        envelope.recipients[0].progress.lastAttempt =
            max(accepted, fixture.clock.now - .seconds(untried * 86_400)) + .seconds(untried > 0 ? 60 : -60)
        fixture.store.plant(envelope, content: Array(content.utf8))
        let id = envelope.id
        await fixture.run {
            _ = await Task.detached { try? fixture.dispatcher.rebuild() }.value
            await fixture.wait(upTo: .seconds(3600)) {
                fixture.store.contents.removed.contains(id)
                    || fixture.store.contents.envelopes[id]?.recipients[0].progress.attempts == 4
            }
            await fixture.idle()
            #expect(fixture.store.contents.removed.contains(id) == isReturned)
        }
    }

    @Test("a clock that is 30 days ahead at boot expires no mail, also not after its correction")
    func aheadAtBoot() async throws {
        let fixture = DeliveryFixture(dialer: Self.dialer(Flag()))
        let content = "x: y\r\n\r\n"
        let envelope = fixture.envelope(to: ["a@single.example"], content: content)
        fixture.store.plant(envelope, content: Array(content.utf8))
        fixture.clock.setWall(ahead: .seconds(30 * 86_400))
        fixture.clock.setTrusted(false)
        _ = try fixture.dispatcher.rebuild()
        await fixture.run {
            for attempts in 1...2 {
                await fixture.wait(upTo: .seconds(3600)) {
                    fixture.store.contents.envelopes[envelope.id].map {
                        $0.recipients[0].progress.attempts >= attempts
                    } ?? true
                }
                await fixture.idle()
                fixture.clock.setWall(ahead: .zero)
                fixture.clock.setTrusted(true)
            }
        }
        let stored = try #require(fixture.store.contents.envelopes[envelope.id])
        #expect(stored.recipients[0].progress.attempts >= 2 && stored.acceptedAt == envelope.acceptedAt)
        #expect(stored.deadline == nil && stored.delayNotifiedAt == nil)
    }

    @Test(
        "times from a clock that was ahead at the start are corrected only once the clock is trusted",
        arguments: [1, 30], [true, false])
    func scheduleIsCorrected(days: Int, isCorrected: Bool) async throws {
        let fixture = DeliveryFixture(dialer: Self.dialer(Flag()))
        let content = "x: y\r\n\r\n"
        let envelope = fixture.envelope(to: ["a@single.example"], content: content)
        fixture.store.plant(envelope, content: Array(content.utf8))
        fixture.clock.setWall(ahead: .seconds(days * 86_400))
        fixture.clock.setTrusted(false)
        _ = try fixture.dispatcher.rebuild()
        func terms() throws -> Scheduler.Terms {
            try #require(
                fixture.dispatcher.state.withLock { state in
                    state.scheduler.slots(of: envelope.id).map { state.scheduler.terms(of: $0) }.first
                })
        }
        let early = try terms()
        if isCorrected {
            fixture.clock.setWall(ahead: .zero)
            fixture.clock.setTrusted(true)
        }
        await fixture.run {
            await fixture.wait(upTo: .seconds(3600)) {
                fixture.store.contents.envelopes[envelope.id]?.recipients[0].progress.attempts != 0
            }
            await fixture.idle()
        }
        let (later, shift) = (try terms(), Duration.seconds(isCorrected ? days * 86_400 : 0))
        #expect(later.deadline == early.deadline + shift)
        #expect(try later.noticeAt == #require(early.noticeAt) + shift)
    }

    @Test("a wait that was dated by a clock that is ahead keeps its length")
    func waitAhead() {
        let fixture = DeliveryFixture()
        var envelope = fixture.envelope(to: ["a@single.example"], content: "")
        envelope.notBefore = envelope.id.time + .seconds(5)
        let earlier: Timestamp = envelope.id.time - .seconds(30 * 86_400)
        #expect(envelope.notBefore(now: earlier) == earlier + .seconds(5))
        #expect(envelope.notBefore(now: envelope.id.time + .seconds(1)) == envelope.notBefore)
    }

    @Test("if the clock is years behind at boot and then corrected, deferred mail is retried on time")
    func behindAtBoot() async throws {
        let fixture = DeliveryFixture()
        let behind = Duration.seconds(6 * 365 * 86_400)
        let content = "x: y\r\n\r\n"
        let boot = fixture.clock.now
        // More entries than one step scans. Only the last one is due soon.
        for number in 0...DispatchState.scanBatch {
            var envelope = fixture.envelope(to: ["a@single.example"], content: content)
            envelope.acceptedAt = boot + behind - .seconds(7200)
            envelope.recipients[0].progress.attempts = 5
            envelope.recipients[0].progress.nextAttempt =
                boot + behind + .seconds(number == DispatchState.scanBatch ? 120 : 1800)
            fixture.store.plant(envelope, content: Array(content.utf8))
        }
        _ = try fixture.dispatcher.rebuild()
        await fixture.run {
            await fixture.pass(.seconds(30))
            fixture.clock.setWall(ahead: behind)
            await fixture.pass(.seconds(89))
            #expect(fixture.dispatcher.status.waiting == DispatchState.scanBatch + 1)
            await fixture.pass(.seconds(1))
            let waiting = fixture.dispatcher.status.waiting
            #expect(waiting == DispatchState.scanBatch)
            if waiting == DispatchState.scanBatch { await fixture.until { $0.removed.count == 1 } }
        }
        #expect(fixture.dialer.deliveries.count == 1)
    }

    @Test("a stored due time that is further away than any wait is cut to the first delay")
    func dueTooLate() async {
        let fixture = DeliveryFixture()
        let content = "x: y\r\n\r\n"
        var envelope = fixture.envelope(to: ["a@single.example"], content: content)
        envelope.recipients[0].progress.attempts = 1
        envelope.recipients[0].progress.nextAttempt = fixture.clock.now + .seconds(30 * 86_400)
        fixture.store.plant(envelope, content: Array(content.utf8))
        let (id, begun) = (envelope.id, fixture.clock.now)
        await fixture.run {
            _ = await Task.detached { try? fixture.dispatcher.rebuild() }.value
            await fixture.wait(upTo: .seconds(2 * 86_400)) { fixture.store.contents.removed.contains(id) }
            #expect(fixture.clock.now - begun <= .seconds(600))
        }
    }
}
