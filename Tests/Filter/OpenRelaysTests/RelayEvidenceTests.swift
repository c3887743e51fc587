import ClusterInterface
import FilterValues
import MailValues
import MessageAnalysis
import Testing

@testable import OpenRelays

@Suite("Evidence against open relays")
struct RelayEvidenceTests {
    private let host = IPAddress("198.51.100.7")!
    private let now = Timestamp(seconds: 1_800_000_000)

    private func evidence(_ points: [RelayEvidence.Kind: Int]) -> RelayEvidence {
        points.reduce(into: RelayEvidence()) {
            $0.add($1.key, $1.value, String(repeating: "\u{1B}", count: 999))
        }
    }

    @Test("a Received field counts only if the client relayed for a stranger")
    func chain() {
        let header =
            "Received: from pc (unknown [203.0.113.9]) by mx.relay.example with ESMTP id 1 for <bob@us.example>; x\r\n"
        let changes: [(old: String, new: String, points: Int)] = [
            ("pc", "pc", 4), ("; x", "; x\r\nDelivered-To: forged", 4),
            (" for <bob@us.example>; x", "; x\r\nTo: bob@us.example", 2), (" for <bob@us.example>", "", 0),
            ("bob@us.example>; x", "bob@alumni.example>; x\r\nTo: bob@us.example", 0),
            ("Received", "Delivered-To: bob@relay.example\r\nReceived", 0),
            ("ESMTP", "ESMTPSA", 0), ("ESMTP", "HTTP", 0), ("203.0.113.9", "10.0.0.9", 0),
            ("203.0.113.9", "198.51.100.9", 0), ("unknown", "dsl.relay.example", 0),
            ("mx.relay", "mx.sender", 0),
        ]
        var context = MailContext(receivedAt: now)
        context.client = host
        context.reversePath = .mailbox(Mailbox(localPart: "a", domain: Domain("sender.example")))
        context.recipients = [Mailbox(localPart: "bob", domain: Domain("us.example"))]
        for (old, new, points) in changes {
            var evidence = RelayEvidence()
            let view = MessageView(MessageOctets(Array("\(header.replacing(old, with: new))\r\n".utf8)))
            RelayedHop(view, context)?.add(to: &evidence, isVerified: true)
            #expect(evidence.points == points, "\(new)")
        }
    }

    @Test("names, a list or another member alone never block")
    func threshold() {
        let enough: [[RelayEvidence.Kind: Int]] = [
            [.chain: 4, .list: 4], [.chain: 4, .trap: 4], [.member: 4, .list: 4],
            [.chain: 4, .list: 2, .reverseName: 2],
        ]
        let tooLittle: [[RelayEvidence.Kind: Int]] = [
            [.chain: 4], [.list: 4], [.member: 4], [.trap: 4, .list: 2],
        ]
        #expect(enough.allSatisfy { evidence($0).isEnough })
        for points in tooLittle {
            var evidence = evidence(points)
            evidence.add(.missing, of: host)
            evidence.add(helloName: "localhost")
            #expect(evidence.points >= 7 && !evidence.isEnough)
        }
    }

    @Test("relayed spam adds up for a day, in a bounded table that keeps the active hosts")
    func history() {
        var history = RelayHistory()
        let points = (1...5).map { number in
            history.add(
                evidence([.chain: 4]), from: host, sender: Domain("\(number).example"), isSpam: true, now: now
            )
            return history.record(of: host, now: now).evidence.points
        }
        #expect(points == [5, 7, 9, 10, 10])
        let others = (0..<UInt32(RelayHistory.hostsMost)).map(IPAddress.v4)
        for other in others { history.countGood(from: other, now: now) }
        #expect(
            others.count { history.record(of: $0, now: now + .seconds(1)).since == now } == others.count / 2)
        #expect(
            [now, now + RelayHistory.lifetime].map { history.record(of: host, now: $0).suspiciousCount } == [
                5, 0,
            ])
    }

    @Test("the largest report fits a shared table, and shows no recipient and no control character")
    func report() throws {
        let all = evidence(Dictionary(uniqueKeysWithValues: RelayEvidence.Kind.allCases.map { ($0, 1) }))
        var report = RelayReport(host: host, evidence: all, blockedAt: now, until: now)
        report.quote(received: "from \u{1B}x\r\n\tfor <trap@us.example>;")
        let read = try #require(RelayReport(octets: report.octets))
        #expect(read.signs.count == all.signs.count && read.received == "from ?x for <hidden>")
    }
}
