import AdminProtocol
import ClusterInterface
import DNSResolution
import FilterPolicy
import FilterValues
import MailAuthentication
import MailValues
import SmallFiles
import TestSupport
import Testing

@testable import FilterService

@Suite("The filter's decision")
struct MailFilterTests {
    /// A paragraph of a script: a title, lines for `DecisionScene`, and texts that the result has (+) or lacks (-).
    struct Case: CustomTestStringConvertible {
        let lines: [String]
        var testDescription: String { lines[0] }
    }

    static func cases() throws -> [Case] {
        let tests = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4).joined(
            separator: "/")
        return try ["senders", "actions", "owners"].flatMap { name in
            let octets = try SmallFile("\(tests)/Scripts/Decision/\(name).txt").read(limitOctets: 1 << 20)
            return String(decoding: octets, as: UTF8.self).split(separator: "\n\n").map {
                Case(lines: $0.split(separator: "\n").map(String.init))
            }
        }
    }

    @Test("follows the scripts", arguments: try cases())
    func script(_ sample: Case) async {
        let scene = DecisionScene(Array(sample.lines.dropFirst()))
        let page: String
        do { page = await scene.judged(by: try scene.filter()) } catch { page = "\(error)" }
        let wrong = sample.lines.filter { $0.hasPrefix(page.contains($0.dropFirst(2)) ? "- " : "+ ") }
        #expect(wrong == [], "\(page)")
    }

    @Test("with silent DNS the content still counts, a burst waits once, and status reports it")
    func silentDNS() async throws {
        var scene = DecisionScene([
            "set authentication {timeout: 1s}", "find words 6", "down a.test _dmarc.a.test 192.0.2.1",
        ])
        let resolver = ZoneResolver({ $0 = scene.zone }, asked: { _ in await Self.cancellation() })
        let filter = try scene.filter(resolver: resolver)
        let page = await scene.judged(by: filter)
        #expect(
            page.contains("not_checked: spf: the DNS lookup of a.test timed out")
                && page.contains("score: 6.0."))
        let questions = resolver.questionCount
        for _ in 1..<MailFilter.dnsFailuresReported { _ = await scene.judged(by: filter) }
        #expect(resolver.questionCount == questions && filter.lacksDNS && filter.problems.isEmpty)
        scene.context.direction = .outgoing
        #expect(await !scene.judged(by: filter).contains("not_checked"))
    }

    @Test("if the resolver stays overloaded, each message is deferred, and none is accepted without SPF")
    func overloadedDNS() async throws {
        let scene = DecisionScene(["set timeout 1s"])
        let filter = try scene.filter(
            resolver: ZoneResolver({ $0 = scene.zone }, asked: { _ in _ = DNSOverload.report() }))
        for _ in 0..<2 {
            let page = await scene.judged(by: filter)
            #expect(
                page.contains("reply: 451 4.4.3") && page.contains("the DNS resolver is overloaded"),
                "\(page)")
        }
    }

    @Test("after its deadline, a message does not wait for the resolver, gets one try, and is deferred")
    func overloadDeadline() async throws {
        let scene = DecisionScene()
        let healthy = ZoneResolver({ $0 = scene.zone })
        _ = await scene.judged(by: try scene.filter(resolver: healthy))
        let resolver = ZoneResolver({ $0 = scene.zone }, asked: { _ in _ = DNSOverload.report() })
        try await confirmation(expectedCount: 1) { polled in
            let filter = try scene.filter(resolver: resolver) {
                polled()
                return true
            }
            let page = await DNSOverload.withDeadline(after: .zero) { await scene.judged(by: filter) }
            #expect(page.contains("reply: 451 4.4.3"), "\(page)")
        }
        #expect(resolver.questionCount == healthy.questionCount)
    }

    @Test("results are shared only for the same unsigned sender, and only briefly")
    func recentResults() async throws {
        let scene = DecisionScene()
        let resolver = ZoneResolver()
        let filter = try scene.filter(resolver: resolver)
        func asks(_ line: String) async -> Bool {
            let before = resolver.questionCount
            _ = await DecisionScene([line]).judged(by: filter)
            return resolver.questionCount > before
        }
        let long = "from \(String(repeating: "x", count: SenderCheck.authorOctetsLongest)) <x@a.test>"
        for line in [
            "to a@b", "client 192.0.2.2", "sender y@a.test", "from x@b.test", "header From: x@b.test",
            "sign a.test", long, long,
        ] {
            #expect(await asks(line), "\(line)")
        }
        #expect(await !asks("to c@d"))
        scene.cluster.clock.advance(by: SenderCheck.lifetime)
        #expect(await asks("to c@d"))
    }

    @Test("rejecting by score starts after 30,000 good messages in the cluster, and a release stops it")
    func goodMail() async throws {
        let good = DecisionScene(["sign a.test"])
        let counting = try good.filter()
        for scene in [good, DecisionScene()] { _ = await scene.judged(by: counting) }
        #expect(counting.goodMail.total == 1)
        let scene = DecisionScene(["find words 20"])
        let (one, two) = (try scene.filter(), try scene.filter(member: 1))
        func rejects() async -> Bool {
            two.goodMail.share()
            one.goodMail.share()
            return await scene.judged(by: one).contains("reply: 550")
        }
        for _ in 1..<GoodMailCount.needed { one.goodMail.count() }
        var seen = [await rejects()]
        two.goodMail.count()
        for score in [14.0, 15.0] {
            two.released(score: score)
            seen.append(await rejects())
        }
        #expect(seen == [false, true, false])
    }

    @Test("the list of skipped checks and the results of a forwarder are bounded")
    func limits() async throws {
        let scene = DecisionScene((0..<Assessment.skippedRecordedMost + 2).map { "skip c\($0) accept" })
        #expect(await scene.judged(by: try scene.filter()).contains("not_checked: 2 more checks"))
        let field = ArraySlice(
            "f; dmarc=fail\(String(repeating: " ", count: ReportedResults.octetsLongest))".utf8)
        let values = [field.prefix(ReportedResults.octetsLongest), field]
        #expect(values.map { ReportedResults([$0]).failsDMARC } == [true, false])
    }

    /// Returns when the task is cancelled.
    private static func cancellation() async {
        let (stream, continuation) = AsyncStream<Void>.makeStream()
        for await _ in stream {}
        continuation.finish()
    }
}
