import DNSRecords
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("Host after host")
struct HostChoiceTests {
    @Test("hosts that do not answer are passed over, best rank first")
    func nextHost() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.hostName != "mx3.to.example" { throw .notConnected(detail: "refused") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(Set(fixture.dialer.dials.prefix(2).map(\.hostName)) == ["mx1.to.example", "mx2.to.example"])
        #expect(fixture.dialer.deliveries.map(\.target.hostName) == ["mx3.to.example"])
    }

    @Test("a 421 in the midst of a first message leads to the next host, with the recipients that are left")
    func closingHost() async {
        let dialer = ScriptedDialer(answering: { transaction, _, target in
            target.hostName == "mx3.to.example"
                ? .allTaken(transaction)
                : .allRefused(
                    transaction, Reply(421, nil, "closing"), command: "MAIL", connectionUsable: false)
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example", "b@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.deliveries.count == 3)
        #expect(fixture.dialer.deliveries.last?.transaction.recipients.count == 2)
    }

    @Test("when all hosts turn us away the message waits, and says why")
    func allTurnAway() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allRefused(
                transaction, Reply(421, EnhancedStatus(4, 7, 0), "too much"), command: "MAIL",
                connectionUsable: false)
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let progress = fixture.store.contents.envelopes[id]?.recipients[0].progress
            #expect(progress?.lastReply?.enhanced == EnhancedStatus(4, 7, 0))
            #expect(progress?.state == .waiting)
            await fixture.idle()
        }
        #expect(fixture.dialer.deliveries.count == 3)
        #expect(fixture.dispatcher.status.sitesResting == 1)
    }

    @Test("a host that is full hides none that has space")
    func fullHost() async {
        let full = Reply(452, EnhancedStatus(4, 3, 1), "Insufficient system storage")
        let dialer = ScriptedDialer(answering: { transaction, _, target in
            target.hostName == "mx3.to.example"
                ? .allTaken(transaction) : .allRefused(transaction, full, command: "MAIL")
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example", "b@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.deliveries.last?.target.hostName == "mx3.to.example")
        #expect(fixture.dialer.deliveries.count == 3 && fixture.dialer.openMost == 1)
        // Who is left in the middle of a good session hears QUIT.
        #expect(fixture.dialer.quitCount == 3)
        #expect(fixture.dispatcher.status.counters.deferred == 0)
    }

    @Test("where all are full the message waits; so many are asked, and the last connection goes on")
    func allFull() async {
        let full = Reply(452, EnhancedStatus(4, 3, 1), "Insufficient system storage")
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            transaction.sizeOctets > 100
                ? .allRefused(transaction, full, command: "MAIL") : .allTaken(transaction)
        })
        let fixture = DeliveryFixture(dialer: dialer) { $0.hostsPerAttempt = 2 }
        await fixture.run {
            let big = fixture.accept(to: ["a@to.example"]) { $0.sizeOctets = 1000 }
            await fixture.until { $0.envelopes[big]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            let progress = fixture.store.contents.envelopes[big]?.recipients[0].progress
            #expect(progress?.lastReply == full && progress?.lastHost?.hasSuffix(".to.example") == true)
            let small = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.removed.contains(small) }
        }
        #expect(fixture.dialer.deliveries.count == 3)
        #expect(fixture.dialer.dials.count == 2)
        #expect(fixture.dispatcher.status.sitesResting == 0)
    }

    @Test("a failed handshake is tried again in clear on the same host where TLS is a bonus, and counted")
    func clearFallback() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.tls != .none { throw .tlsFailed(detail: "handshake") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.dials.map(\.tls) == [.may, .none])
        #expect(fixture.dispatcher.status.counters.clearFallbacks == 1)
    }

    @Test("a host that closes with 421 at STARTTLS is tried again in clear where TLS is a bonus")
    func closedAtStartTLS() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.tls != .none {
                throw .refused(Reply(421, nil, "TLS not available"), during: "STARTTLS")
            }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.dials.map(\.tls) == [.may, .none])
        #expect(fixture.dispatcher.status.counters.clearFallbacks == 1)
    }

    @Test(
        "a host that closes with 421 at STARTTLS gets nothing in clear where we log in or TLS is required",
        arguments: [(RouteTLS.may, "hub"), (.require, nil), (.verify, nil)] as [(RouteTLS, String?)])
    func closedAtStartTLSWithoutFallback(tls: RouteTLS, credentials: String?) async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.tls != .none {
                throw .refused(Reply(421, nil, "TLS not available"), during: "STARTTLS")
            }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.credentials["hub"] = DialTarget.Credentials(user: "u", password: "p")
            var route = SmarthostRoute(hosts: [HostPort(host: "198.51.100.1", port: 587)])
            route.tls = tls
            route.credentials = credentials
            $0.routes.setRoute(.smarthost(route), for: "to.example")
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
        }
        #expect(!fixture.dialer.dials.isEmpty && fixture.dialer.dials.allSatisfy { $0.tls != .none })
        #expect(fixture.dispatcher.status.counters.clearFallbacks == 0)
    }

    @Test("words put in front of a handshake are an attack: the host is passed over, and not tried in clear")
    func noFallbackAfterInjection() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.hostName != "mx3.to.example" { throw .broken(detail: "words in clear") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.dials.map(\.tls) == [.may, .may, .may])
        #expect(fixture.dispatcher.status.counters.clearFallbacks == 0)
    }

    @Test("where TLS is required nothing is ever sent in clear", arguments: [RouteTLS.require, .verify])
    func neverInClear(mode: RouteTLS) async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.tls != .none { throw .tlsFailed(detail: "handshake") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer) { $0.routes.setTLS(mode, for: "to.example") }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
        }
        #expect(fixture.dialer.deliveries.isEmpty)
        #expect(!fixture.dialer.dials.isEmpty && fixture.dialer.dials.allSatisfy { $0.tls != .none })
    }

    @Test("a connection that went stale while idle costs nothing but a new one")
    func stale() async {
        let dialer = ScriptedDialer(answering: { transaction, number, _ in
            number == 0 ? .allTaken(transaction) : .allLost(transaction, afterDot: false)
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            for _ in 0..<3 {
                let id = fixture.accept(to: ["a@single.example"])
                await fixture.until { $0.removed.contains(id) }
                await fixture.untilIdleConnection()
            }
        }
        #expect(fixture.dispatcher.status.counters.delivered == 3)
        #expect(fixture.dispatcher.status.counters.deferred == 0)
    }

    @Test("a node that has lost its right to a message tries no further host")
    func lostRight() async {
        let isLost = Flag()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            isLost.raise()
            return .allLost(transaction, afterDot: false)
        })
        let fixture = DeliveryFixture(dialer: dialer, lossOfRight: isLost)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
        }
        #expect(dialer.dials.count == 1)
    }

    @Test("what was lost behind the dot is tried later, not elsewhere, and counted")
    func lostBehindDot() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in .allLost(transaction, afterDot: true) })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            // Whoever looks into a possible duplicate needs to know where it may lie.
            #expect(
                fixture.store.contents.envelopes[id]?.recipients[0].progress.lastHost == "mx.single.example")
            let lines = fixture.store.contents.ledger[id]?.map { String(decoding: $0.line, as: UTF8.self) }
            let deferral = lines?.first { $0.contains("\"deferral\"") }
            #expect(deferral?.contains("\"host\":\"mx.single.example\"") == true)
            #expect(deferral?.contains("\"address\":\"192.0.2.20\"") == true)
        }
        #expect(fixture.dialer.deliveries.count == 1)
        #expect(fixture.dispatcher.status.counters.possibleDuplicates == 1)
    }

    @Test("where TLS fails a host that logs us in gets no password in clear: the mail waits")
    func noFallbackWithCredentials() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.tls != .none { throw .tlsFailed(detail: "handshake") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.credentials["hub"] = DialTarget.Credentials(user: "u", password: "p")
            let route = SmarthostRoute(hosts: [HostPort(host: "198.51.100.1", port: 587)], credentials: "hub")
            $0.routes.setRoute(.smarthost(route), for: "to.example")
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            #expect(
                fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply?.enhanced
                    == EnhancedStatus(4, 7, 5))
            await fixture.idle()
        }
        #expect(!fixture.dialer.dials.isEmpty && fixture.dialer.dials.allSatisfy { $0.tls == .may })
        #expect(fixture.dispatcher.status.counters.clearFallbacks == 0)
    }

    @Test("a host that wants the encryption which failed is asked again later, and nothing is returned")
    func refusedInClear() async {
        let dialer = ScriptedDialer(
            greeting: { target throws(DialError) in
                if target.tls != .none { throw .tlsFailed(detail: "handshake") }
                return .everything
            },
            answering: { transaction, _, _ in
                .allRefused(transaction, Reply(530, nil, "Must issue STARTTLS"), command: "MAIL")
            })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let progress = fixture.store.contents.envelopes[id]?.recipients[0].progress
            #expect(progress?.state == .waiting && progress?.lastReply?.code == 451)
            #expect(progress?.lastReply?.text.contains("530 Must issue STARTTLS") == true)
            await fixture.idle()
        }
        #expect(fixture.dispatcher.status.counters.bounced == 0)
    }

    @Test(
        "mail is returned once all hosts have greeted us for hours by saying that they take none",
        arguments: [521, 554] as [UInt16])
    func noMail(code: UInt16) async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.hostName.hasSuffix("to.example") {
                throw .refused(Reply(code, EnhancedStatus(5, 7, 1), "blocked"), during: "connection")
            }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer)
        let begun = fixture.clock.now
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let reply = fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply
            #expect(reply == Reply(code, EnhancedStatus(5, 7, 1), "blocked"))
            await fixture.wait(upTo: .seconds(86_400)) { fixture.store.contents.removed.contains(id) }
            #expect(fixture.clock.now - begun >= .seconds(6 * 3600))
        }
        #expect(fixture.dispatcher.status.counters.bounced == 1)
    }

    @Test("two refusals many hours apart, with no try between them, return no mail")
    func rarelyTried() async {
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            throw .refused(Reply(554, nil, "blocked"), during: "connection")
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.retry.retryDelayFirst = .seconds(7 * 3600)
            $0.retry.retryDelayLongest = .seconds(7 * 3600)
            $0.retry.jitter = 0
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.wait(upTo: .seconds(9 * 3600)) {
                fixture.store.contents.removed.contains(id)
                    || fixture.store.contents.envelopes[id]?.recipients[0].progress.attempts == 2
            }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.state == .waiting)
        }
        #expect(fixture.dispatcher.status.counters.bounced == 0)
    }

    @Test("one host that says something else is hope: the mail waits on")
    func oneHostHasHope() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            let code: UInt16 = target.hostName == "mx2.to.example" ? 450 : 554
            throw .refused(Reply(code, nil, "no"), during: "connection")
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.wait(upTo: .seconds(10 * 3600)) { fixture.store.contents.removed.contains(id) }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.state == .waiting)
        }
        #expect(fixture.dispatcher.status.counters.bounced == 0)
    }

    @Test("a refusal in a greeting waits", arguments: [421, 450, 521, 550, 554] as [UInt16])
    func greetingRefusals(code: UInt16) async {
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            throw .refused(Reply(code, nil, "go away"), during: "greeting")
        })
        let fixture = DeliveryFixture(dialer: dialer)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply?.code == code)
            await fixture.idle()
        }
        #expect(Set(fixture.dialer.dials.map(\.hostName)).count == 3)
    }

    @Test("an MX that points at us, at loopback or at a private network is never dialled")
    func neverInward() async {
        let resolver = ZoneResolver { zone in
            zone.mx["loop.example"] = [.init(preference: 0, exchange: "relay.ours.example")]
            zone.mx["lo.example"] = [.init(preference: 0, exchange: "lo.mx.example")]
            zone.addresses["lo.mx.example"] = [
                address("127.0.0.1"), address("::1"), address("::ffff:127.0.0.1"),
            ]
            zone.mx["ten.example"] = [.init(preference: 0, exchange: "ten.mx.example")]
            zone.addresses["ten.mx.example"] = [address("10.0.0.1")]
        }
        let fixture = DeliveryFixture(resolver: resolver)
        await fixture.run {
            for domain in ["loop", "lo", "ten"] { fixture.accept(from: nil, to: ["a@\(domain).example"]) }
            await fixture.until { $0.removed.count == 3 }
        }
        #expect(fixture.dialer.dials.isEmpty)
    }
}
