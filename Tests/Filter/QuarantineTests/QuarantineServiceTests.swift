import AdminProtocol
import Delivery
import FilterValues
import MailValues
import NodeConfiguration
import QueueEngine
import TestSupport
import Testing

@testable import Quarantine

@Suite("The quarantine of a cluster")
struct QuarantineServiceTests {
    @Test(
        "mail released after 20 days keeps its trace, has its full delivery time, and goes once to the chosen recipient"
    )
    func release() async throws {
        let site = try QuarantineFixture()
        let id = site.add("Received: x", to: ["anna", "bob"])
        site.cluster.clock.advance(by: .seconds(20 * 86_400))
        await withDiscardingTaskGroup { group in
            for _ in 1...4 { group.addTask { await site.release(id, to: "bob@example.test") } }
        }
        #expect(site.queued == ["bob: Received: x"])
        let copy = try #require(site.queues[0].contents.envelopes.values.first { $0.id != id })
        #expect(RetrySchedule().deadline(of: copy) - site.cluster.clock.now == RetrySchedule().lifetime)
        #expect(site.events.lines.joined().contains(#""by":"operator:0","via":"node2","reason":"wanted""#))
        await site.release(id)
        #expect(site.queued.count == 2 && site.nodes[0].local.dispatcher.quarantined.isEmpty)
    }

    @Test("queue commands and queue figures ignore it, and a handover excludes a release")
    func outsideQueue() async throws {
        let site = try QuarantineFixture()
        let (id, dispatcher) = (site.add("x"), site.nodes[0].local.dispatcher)
        for operation in QueueOperation.allCases {
            for selection in [QueueSelection.all, .ids([id])] {
                let report = try await dispatcher.carryOut(
                    OperationOrder(operation, by: "x", reason: "x"), on: selection)
                #expect(report.matched == 0)
            }
        }
        #expect(dispatcher.status.messages == 0 && dispatcher.oldest == nil)
        #expect(dispatcher.reserveQuarantined([id]) == dispatcher.relinquish([id]).busy)
        dispatcher.endReservation(of: [id], removed: [])
        #expect(dispatcher.relinquish([id]).fit == [id])
        await site.release(id)
        #expect(site.queued.isEmpty)
    }

    @Test("what one bad signature held can be freed, but only explicitly, and a failed write loses nothing")
    func viruses() async throws {
        let site = try QuarantineFixture()
        let id = site.add("pdf", viruses: ["Foo-1"])
        for viruses in [[], ["Foo-12"], ["Foo-1", "Bar"]] { site.add("other", viruses: viruses) }
        #expect(await site.subjects(QuarantineFilter(signature: "Foo-1")) == "pdf")
        #expect(await site.release(id).results.first?.problem != nil)
        site.queues[0].fail(1, with: .full)
        #expect(await site.release(id, allowDangerous: true).unanswered.map(\.reason) == ["the disk is full"])
        await site.release(id, allowDangerous: true)
        #expect(site.queued == ["anna: pdf"])
    }

    @Test(
        "pages fit into calls, list each message once, and name the member that is down", arguments: [4, 500])
    func pages(limit: Int) async throws {
        let site = try QuarantineFixture()
        let names = (1...200).map { String(repeating: "x", count: 240) + "\($0)" }
        let ids = (1...16).map { site.add("x", on: $0 % 4 == 0 ? 1 : 0, to: names).description }
        site.cluster.setAlive(false, member: 2)
        var all = QuarantinePage()
        repeat {
            all.append(await site.nodes[1].page(QuarantineFilter(), cursor: all.next, limit: limit))
        } while all.next != nil
        #expect(all.entries.map(\.id) == ids.reversed())
        #expect(all.unanswered.map(\.node) == ["node3"])
    }

    @Test("another member reads a message that is larger than a call")
    func raw() async throws {
        let site = try QuarantineFixture()
        let raw = try await site.nodes[1].raw(
            "\(site.add(String(repeating: "x", count: 600_000)))", by: "root")
        #expect(try await [raw.piece(0)?.count, raw.piece(1)?.count] == [600_000, nil])
        #expect(site.events.lines.count == 1)
    }

    @Test(
        "each limit deletes the oldest mail without a bounce", arguments: ["retention", "size", "messages"])
    func limits(limit: String) async throws {
        let site = try QuarantineFixture {
            if limit == "retention" { $0.retention = .seconds(150) }
            if limit == "size" { $0.sizeOctets = 2 }
            if limit == "messages" { $0.messageCount = 2 }
        }
        for subject in ["a", "b", "c"] {
            site.add(subject)
            site.cluster.clock.advance(by: .seconds(60))
        }
        await site.nodes[0].sweep()
        #expect(await site.subjects() == "c b")
        #expect(site.queued.isEmpty && site.nodes[0].problems.isEmpty == (limit == "retention"))
        #expect(site.nodes[0].reach.seconds == 120)
        let warning = "for 2 minutes instead of 14 days; it deletes mail before a digest lists it"
        #expect(site.nodes[0].problems.allSatisfy { $0.what.hasSuffix(warning) })
    }

    @Test("a warning names the limit before it deletes mail", arguments: ["size", "messages"])
    func earlyWarning(limit: String) async throws {
        let site = try QuarantineFixture {
            if limit == "size" { $0.sizeOctets = 4 } else { $0.messageCount = 4 }
        }
        for subject in ["a", "b", "c"] {
            #expect(site.nodes[0].problems.isEmpty)
            site.add(subject)
            site.cluster.clock.advance(by: .seconds(60))
        }
        let problem = try #require(site.nodes[0].problems.first)
        #expect(
            problem.what.hasSuffix("will keep mail for 4 minutes instead of 14 days") && problem.alert == nil)
        #expect(problem.advice?.contains("raise `\(limit)`") == true)
        site.cluster.clock.advance(by: .seconds(11 * 86_400))
        #expect(site.nodes[0].roomProblems.isEmpty)
    }

    @Test("a full quarantine raises an alert, which ends when the limit is raised")
    func raisedLimit() async throws {
        let site = try QuarantineFixture { $0.messageCount = 2 }
        for subject in ["a", "b", "c"] { site.add(subject) }
        await site.nodes[0].sweep()
        var settings = site.nodes[0].local.settings
        site.nodes[0].adopt(settings)
        #expect(site.nodes[0].problems.first?.alert != nil)
        settings.messageCount = 100
        site.nodes[0].adopt(settings)
        #expect(site.nodes[0].problems.isEmpty)
    }

    @Test(
        "a full quarantine deletes the mail of the tenant that uses most of the limit",
        arguments: [false, true])
    func largestTenantPays(isSize: Bool) async throws {
        let site = try QuarantineFixture { if isSize { $0.sizeOctets = 11 } else { $0.messageCount = 5 } }
        for (subject, tenant) in [
            ("p", nil), ("big1", "b"), ("x", "m"), ("big2", "b"), ("y", "m"), ("z", "m"),
        ] {
            site.add(subject, tenant: tenant)
            site.cluster.clock.advance(by: .seconds(60))
        }
        await site.nodes[0].sweep()
        #expect(await site.subjects() == (isSize ? "z y big2 x p" : "z y big2 big1 p"))
        #expect(site.nodes[0].reach.seconds == (isSize ? 180 : 120))
    }

    @Test(
        "a virus that is found at the release stops it, until the operator has seen it",
        arguments: [false, true])
    func newVirus(allowDangerous: Bool) async throws {
        let site = try QuarantineFixture()
        let id = site.add("x")
        let virus = Finding("virus.found", weight: 0, evidence: "clamd found New-1", hardReason: .virus)
        site.scanner.set { _ in CheckResult(findings: [virus]) }
        #expect(await site.release(id, allowDangerous: allowDangerous).results.map(\.hasNewVirus) == [true])
        #expect(await site.subjects(QuarantineFilter(signature: "New-1")) == "x")
        await site.release(id)
        #expect(site.queued.isEmpty)
        await site.release(id, allowDangerous: true)
        #expect(site.queued == ["anna: x"])
    }

    @Test("while the scanner fails, only the operator can force a release")
    func failedScan() async throws {
        let site = try QuarantineFixture()
        let id = site.add("x")
        site.scanner.set { _ in
            CheckResult(skipped: [SkippedCheck("virus.clamd", reason: "refused", action: .tempfail)])
        }
        #expect(await site.release(id).results.first?.problem?.contains("(refused)") == true)
        #expect(site.queued.isEmpty)
        await site.release(id, allowDangerous: true)
        #expect(site.queued == ["anna: x"])
    }

    @Test("digests go on after a clock that was ahead at the start is corrected")
    func digestAfterCorrection() async throws {
        let site = try QuarantineFixture()
        site.cluster.clock.setWall(ahead: .seconds(-30 * 86_400))
        site.add("x")
        await site.pass(days: 1)
        #expect(site.queued.count == 1)
    }

    @Test("a wrong clock does not empty the quarantine, and mail still expires")
    func wrongClock() async throws {
        let site = try QuarantineFixture()
        let (id, clock, month) = (site.add("x"), site.cluster.clock, Duration.seconds(30 * 86_400))
        clock.advance(by: month)
        clock.setTrusted(false)
        await site.nodes[0].sweep()
        clock.setTrusted(true, lags: [.init(until: id.time, length: month)])
        await site.nodes[0].sweep()
        #expect(await site.subjects() == "x")
        clock.advance(by: QuarantineConfiguration().retention)
        await site.nodes[0].sweep()
        #expect(await site.subjects() == "")
    }

    @Test("a domain selects by the envelope sender or by From, as in a search of the history")
    func domain() async throws {
        let site = try QuarantineFixture()
        site.add("offer", author: "Anna <anna@mail.kunde.example>")
        site.add("other", author: "anna@altkunde.example")
        #expect(await site.subjects(QuarantineFilter(sender: "kunde.example")) == "offer")
        #expect(await site.subjects(QuarantineFilter(sender: "example.test", subject: "other")) == "other")
    }

    @Test("a space in a search matches a no-break space in the subject")
    func spaces() async throws {
        let site = try QuarantineFixture()
        for subject in ["Your\u{A0}invoice", "Yourinvoice"] { site.add(subject) }
        #expect(await site.subjects(QuarantineFilter(subject: "your invoice")) == "Your\u{A0}invoice")
    }

    @Test("a subject cannot change the stored record, and is cut")
    func record() {
        let subject = "\u{301}\trelease=recipient\r\n\u{1B}" + String(repeating: "x", count: 999)
        let record = QuarantineRecord(
            reason: "a=b", score: .nan, subject: subject, author: "", findings: (1...99).map { "f\($0)" },
            isAdministratorOnly: true)
        #expect(record.hold(since: Timestamp(seconds: 0)).quarantine == record)
        #expect(
            [record.subject.unicodeScalars.count, record.findings.count] == [
                QuarantineRecord.textLongest, QuarantineRecord.findingsMost,
            ])
    }
}
