import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
import Synchronization
import TestSupport
import Testing

@testable import Quarantine

@Suite("The link in a digest")
struct DigestPageTests {
    private let site: QuarantineFixture
    private let shared: QueueID
    private let others: [QueueID]
    private let text: String
    private let token: String

    init() async throws {
        site = try QuarantineFixture { $0.digest.link = "https://mx.example.test" }
        shared = site.add("one", on: 1, to: ["anna", "bob"])
        site.add("two")
        others = [site.add("virus", viruses: ["Eicar"]), site.add("three", to: ["bob"])]
        await site.pass(days: 0)
        let digest = try #require(site.queued.first { $0.hasPrefix("anna: ") }).dropFirst("anna: ".count)
        text = String(
            decoding: MessageView(MessageOctets(Array(digest.utf8))).texts.flatMap(\.visible), as: UTF8.self)
        token = String(try #require(text.firstMatch(of: #/digest#(\w+)/#)).1)
    }

    private var released: [String] { site.queued.filter { !$0.contains("Auto-Submitted") } }

    private func open(_ other: String? = nil, release id: QueueID? = nil) async throws -> DigestPage {
        try await site.nodes[2].digestPage(DigestRequest(token: other ?? token, release: id?.description))
    }

    @Test("it lists the recipient's messages on all members, and opening it releases nothing")
    func listing() async throws {
        #expect(text.contains("https://mx.example.test/digest#\(token)"))
        let page = try await open()
        #expect(
            page.messages.map(\.subject).sorted() == ["one", "two"] && page.isComplete && released.isEmpty)
        site.cluster.setAlive(false, member: 0)
        let partial = try await open()
        #expect(partial.messages.map(\.subject) == ["one"] && !partial.isComplete)
    }

    @Test("it releases a message once, and only for its recipient")
    func releasing() async throws {
        let pages = try await [open(release: shared), open(release: shared)]
        #expect(pages.map(\.isReleased) == [true, false] && pages[0].messages.map(\.subject) == ["two"])
        #expect(released == ["anna: one"])
        #expect(site.teachers.names.withLock { $0 } == ["anna@example.test"])
    }

    @Test("it releases no virus and no mail of others, and nothing with a wrong or an old token")
    func refusing() async throws {
        for id in others { #expect(try await !open(release: id).isReleased) }
        #expect(try await open(String(repeating: "0", count: token.count), release: shared).messages.isEmpty)
        await #expect(throws: AdminProblem.self) { try await open("", release: shared) }
        site.cluster.clock.advance(by: DigestMark.lifetime)
        #expect(try await open(release: shared).messages.isEmpty && released.isEmpty)
    }

    @Test("a busy node refuses the request")
    func busy() async {
        site.nodes[2].state.withLock { $0.repliesInProgress = 2 * QuarantineService.repliesInProgressMost }
        await #expect(throws: AdminProblem.self) { try await open() }
    }
}
