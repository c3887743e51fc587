import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
import MailValues
import SpamModel
import TestSupport
import Testing

@testable import FilterService

@Suite("What the site remembers of senders")
struct HistoryPartTests {
    private static let shop = "news@mail.shop.example"
    private static let carla = "Carla Moreno <carla@northwind-tools.com>"
    private static let spam = [Finding("spam", weight: 6, evidence: "")]
    private static let request = [Finding("request.bank-change", weight: 1, evidence: "", cause: "request")]

    @Test("a first contact gets no bonus, a long good history a large one, and a forger none")
    func bonus() async throws {
        let site = try HistoryScene()
        #expect(await site.send(from: Self.shop).sheet.score == 0)
        await site.correspond(from: Self.shop, weeks: 8)
        let verdict = await site.send(from: "bill@shop.example", finding: Self.spam)
        #expect(verdict.sheet.score == 2 && verdict.action == .accept)
        #expect(verdict.sheet.record[1].contains("8 full weeks with only good mail, 0 with spam"))
        #expect(await site.send(from: Self.shop, isAuthenticated: false).names == [])
    }

    @Test("another member uses the history")
    func shared() async throws {
        let first = try HistoryScene()
        let second = try HistoryScene(member: 1, of: first.cluster)
        await first.correspond(from: Self.shop, weeks: 8)
        for table in try #require(second.filter.history).tables {
            try await table.fetch(from: first.cluster[0].ownMember.id)
        }
        #expect(await second.send(from: Self.shop).sheet.score == -4)
    }

    @Test("1,000 harmless messages to one recipient earn no free pass", arguments: [1, 10])
    func warmingUp(weeks: Int) async throws {
        let site = try HistoryScene()
        for _ in 0..<weeks {
            for number in 0..<1000 / weeks {
                await site.send(from: Self.shop, to: "ann+\(number)@example.org")
            }
            site.wait(days: 7)
        }
        #expect(await site.send(from: Self.shop).sheet.score >= -1.6)
        #expect(await site.send(from: Self.shop, to: "bob@example.org", finding: Self.spam).sheet.score == 6)
    }

    @Test(
        "free mail providers and platforms earn no trust for all their users",
        arguments: [
            ("mum@gmail.com", "", "crook@gmail.com"), ("dse@docusign.net", "", "dse@docusign.net"),
            ("forms@host.example", "Reply-To: a@b.example\r\n", "forms@host.example"),
        ])
    func sharedDomains(good: String, fields: String, other: String) async throws {
        let site = try HistoryScene()
        await site.correspond(from: good, weeks: 8, fields)
        #expect(await site.send(from: other, fields).sheet.score >= 0)
    }

    @Test("the setting turns the history off, or only shows it", arguments: ["history: off", "mode: watch"])
    func setting(learning: String) async throws {
        let site = try HistoryScene(learning)
        await site.correspond(from: Self.shop, weeks: 8)
        let verdict = await site.send(from: Self.shop)
        #expect(verdict.sheet.score == 0 && verdict.names.isEmpty == (learning == "history: off"))
    }

    @Test(
        "only a lesson about authenticated mail counts against a sender, until it is undone",
        arguments: ["mx.example.org", "mx.other.example"])
    func blame(server: String) async throws {
        let site = try HistoryScene()
        for _ in 0..<3 { #expect(await site.send(from: Self.shop, finding: Self.spam).sheet.score == 6) }
        let saved =
            "Authentication-Results: \(server);\r\n dkim=pass header.d=shop.example\r\nFrom: \(Self.shop)\r\n\r\nBuy\r\n"
        try await site.filter.teach([site.filter.lesson(from: Array(saved.utf8), isSpam: true, by: "root")])
        await site.filter.learning.train()
        #expect(
            await site.send(from: Self.shop).names.contains("history.bad") == (server == "mx.example.org"))
        _ = try await site.filter.learn(LearnRequest(.undo, by: "root"), by: "root") { _, _ in nil }
        #expect(await site.send(from: Self.shop).names == ["history.neutral"])
    }

    @Test("a history of a later version is reported and kept")
    func laterVersion() async throws {
        let site = try HistoryScene()
        let (table, key) = (try #require(site.filter.history).tables[1], TableRecord.key(for: "shop.example"))
        table.set([2], for: key)
        await site.send(from: Self.shop)
        #expect(table[key]?.value == [2] && site.filter.problems.count == 1)
    }

    /// Ann has exchanged mail with Carla and with a support desk for five weeks.
    private func settledSite() async throws -> HistoryScene {
        let site = try HistoryScene()
        for address in ["carla@northwind-tools.com", "desk@hoster.example"] {
            await site.send(from: "ann@example.org", to: address, "Message-ID: <1@example.org>\r\n")
        }
        await site.send(from: "Customer Support <desk@hoster.example>")
        await site.correspond(from: Self.carla, weeks: 5)
        return site
    }

    @Test(
        "a sign is weak alone, and strong with a request",
        arguments: [
            ("x@new.example", "", "first-contact", 0.2, 2.2),
            ("x@northwlnd-tools.com", "", "similar-domain", 1.7, 7.2),
            ("x@northwind-tools.co", "", "similar-domain", 1.7, 7.2),
            ("x@new.example", "Reply-To: carla@northwindtools.com\r\n", "similar-domain", 1.7, 7.2),
            ("\"Moreno, Carla\" <cm77@gmail.com>", "", "known-name", 1.2, 6.7),
            ("x@new.example", "In-Reply-To: <2@example.org>\r\n", "unknown-thread", 0.7, 6.2),
            ("x@new.example", "Subject: RE: Invoice\r\n", "unknown-thread", 0.7, 6.2),
        ] as [(String, String, String, Double, Double)])
    func signs(from: String, fields: String, sign: String, alone: Double, withRequest: Double) async throws {
        let verdict = try await settledSite().send(from: from, fields)
        #expect(verdict.names.contains("history." + sign) && verdict.sheet.score == alone)
        #expect(
            try await settledSite().send(from: from, fields, finding: Self.request).sheet.score == withRequest
        )
    }

    @Test(
        "ordinary mail does not pose as a correspondent",
        arguments: [
            (carla, ""), ("Carla Moreno <cm@northwind-tools.com>", ""), ("x@northwind-tools.de", ""),
            ("Customer Support <desk@new.example>", ""), ("Carla Moreno <dse@docusign.net>", ""),
            ("Carla Moreno <cm77@gmail.com>", "References: <0@a.example> <1@example.org>\r\n"),
            ("x@new.example", "In-Reply-To: <2@a.example>\r\nCc: y@a.example\r\n"),
        ])
    func ordinary(from: String, fields: String) async throws {
        #expect(try await settledSite().send(from: from, fields, finding: Self.request).sheet.score <= 2.2)
    }

    @Test("a new installation reports no first contact and no unknown thread")
    func newSite() async throws {
        let site = try HistoryScene()
        await site.send(from: "ann@example.org", to: "x@a.example")
        await site.correspond(from: Self.shop, weeks: 2)
        let verdict = await site.send(from: "x@new.example", "In-Reply-To: <2@a>\r\n", finding: Self.request)
        #expect(verdict.names == ["history.neutral", "request.bank-change"])
    }

    @Test("no thread is unknown for a recipient that sends another way, or after a gap in the memory")
    func gaps() async throws {
        let (site, reply) = (try await settledSite(), "In-Reply-To: <2@a>\r\n")
        #expect(
            await site.send(from: "x@a.example", to: "bob@example.org", reply).names == [
                "history.first-contact"
            ])
        for _ in 0...OwnThreads.additionsMost { await site.send(from: "ann@example.org", to: "x@c.example") }
        #expect(await site.send(from: "x@b.example", reply).names == ["history.first-contact"])
    }

    @Test("an answer to our out-of-office reply is not one of our threads")
    func automaticReply() async throws {
        let site = try await settledSite()
        let fields = "Message-ID: <7@example.org>\r\nIn-Reply-To: <1@a>\r\nAuto-Submitted: auto-replied\r\n"
        await site.send(from: "ann@example.org", to: "x@new.example", fields)
        let verdict = await site.send(from: "x@new.example", "In-Reply-To: <7@example.org>\r\n")
        #expect(verdict.names.contains("history.first-contact"))
    }

    @Test("a request that does not count is not combined")
    func silencedRequest() async throws {
        var request = Self.request
        request[0].silencedBy = .authenticated
        #expect(
            try await settledSite().send(from: "x@northwind-tools.co", finding: request).sheet.score == 1.7)
    }

    @Test(
        "thresholds that are rates follow the mail that proves good, on all members",
        arguments: [("", "0.2%", 6.1), ("follow-rate: false", "0.2%", 5), ("", "5", 5)]
            as [(String, String, Double)])
    func siteRate(learning: String, tag: String, expected: Double) async throws {
        let site = try HistoryScene(learning, tag: tag)
        let other = try HistoryScene(learning, tag: tag, member: 1, of: site.cluster)
        for number in 0..<100 {
            await site.send(from: "ann@example.org", to: "x@firm\(number).example")
            for _ in 0...SiteRate.messagesPerSender {
                await site.send(from: "x@firm\(number).example", finding: number < 2 ? Self.spam : [])
            }
        }
        for each in [site, other] { each.filter.followSiteRate() }
        let listing = other.filter.listing
        #expect(
            listing.thresholds["incoming"]?["tag"] == expected && listing.falsePositives?.goodMessages == 500)
        #expect(listing.falsePositives?.percent == (expected == 5 ? 2 : 0))
        #expect(
            await other.send(from: "x@new.example", finding: Self.spam).action
                == (expected == 5 ? .tag : .accept))
    }

    @Test("an answered message counts once for the site's rate")
    func answeredOnce() async throws {
        let site = try HistoryScene()
        for id in ["<1@a.example>", "<2@a.example>"] {
            await site.send(from: "x@a.example", "Message-ID: \(id)\r\n")
            await site.send(from: "ann@example.org", to: "x@a.example", "In-Reply-To: \(id)\r\n")
        }
        site.filter.followSiteRate()
        #expect(site.filter.listing.falsePositives?.goodMessages == 2)
    }
}
