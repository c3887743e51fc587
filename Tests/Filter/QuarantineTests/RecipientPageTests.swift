import AdminProtocol
import CustomerObjects
import CustomerSupport
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
import TestSupport
import Testing

@testable import Quarantine

@Suite("Tenants and recipients in the quarantine")
struct RecipientPageTests {
    private let site: QuarantineFixture

    init() throws {
        site = try QuarantineFixture {
            ($0.digest.link, $0.digest.recipients) = ("https://mx.example.test", [])
        }
        site.customers.set(.domain, "example.test", ["tenant": "acme", "digest": true, "language": "de"])
    }

    private func digest() async throws -> (view: MessageView, token: String) {
        await site.pass(days: 0)
        let view = MessageView(
            MessageOctets(Array(try #require(site.queued.first).utf8.dropFirst("anna: ".count))))
        let text = String(decoding: view.texts[0].visible, as: UTF8.self)
        return (view, String(try #require(text.firstMatch(of: #/digest#([\w.]+)/#)).1))
    }

    @Test("a tenant finds and releases only its own mail")
    func tenants() async {
        let ids = ["acme", "beta", nil].map { site.add($0 ?? "none", tenant: $0) }
        #expect(await site.subjects(QuarantineFilter(tenant: "acme")) == "acme")
        let change = QuarantineChange(ids: ids.map(\.description), reason: "wanted")
        _ = await site.nodes[1].perform(.init(action: .release, change: change, by: "anna", tenant: "acme"))
        #expect(site.queued == ["anna: acme"])
    }

    @Test("the digest has the domain's language, and a stranger's subject stays text")
    func template() async throws {
        site.add("<b>{{link}}</b>", tenant: "acme")
        let view = try await digest().view
        #expect(view.subject?.hasPrefix("1 neue Nachricht in Quarantäne [") == true && view.texts.count == 2)
        #expect(
            view.texts.allSatisfy { String(decoding: $0.visible, as: UTF8.self).contains("<b>{{link}}<") })
    }

    @Test("the page has the language of the digest, also when its last message is released")
    func language() async throws {
        let id = site.add("offer", tenant: "acme")
        let token = try await digest().token
        #expect(try await site.nodes[0].digestPage(DigestRequest(token: token)).language == "de")
        let after = try await site.nodes[0].digestPage(DigestRequest(token: token, release: id.description))
        #expect(after.messages.isEmpty && after.language == "de")
    }

    @Test("the link shows all of the recipient's mail and entries, nothing of others, and expires")
    func page() async throws {
        site.add("one", tenant: "acme")
        let token = try await digest().token
        let (later, others) = (
            site.add("later", on: 2, tenant: "acme"), site.add("bob's", to: ["bob"], tenant: "acme")
        )
        site.add("virus", viruses: ["Eicar"], tenant: "acme")
        let node = site.nodes[0]
        let page = try await node.digestPage(
            DigestRequest(token: token, release: "\(others)", add: "block Spam.example"))
        #expect(
            page.messages.map(\.subject).sorted() == ["later", "one"] && !page.isReleased
                && page.entries == ["block spam.example"])
        #expect(
            site.customers.directory.record(.entry, "block spam.example to anna@example.test", tenant: "acme")
                != nil)
        #expect(try await node.digestPage(DigestRequest(token: token, preview: "\(later)")).preview != nil)
        let bob = token.replacing(Array("anna".utf8).hexDigits, with: Array("bob".utf8).hexDigits)
        for request in [
            DigestRequest(token: token, preview: "\(others)"), DigestRequest(token: bob),
            DigestRequest(token: token, add: "allow a.example to bob@example.test"),
        ] {
            await #expect(throws: AdminProblem.self) { try await node.digestPage(request) }
        }
        site.cluster.clock.advance(by: DigestMark.lifetime)
        await #expect(throws: AdminProblem.self) { try await node.digestPage(DigestRequest(token: token)) }
    }

    private static let replies: [(String, [UInt32])] = [
        ("Hello, release 6 please", [6]), ("Hi Tom,\n\nplease release messages 2 and 5. Thanks!", [2, 5]),
        ("Bitte 1 und 3 freigeben", [1, 3]), ("Bonjour,\nlibérer 4 s’il vous plaît", [4]),
        ("Hola, liberar 2 y 7 por favor", [2, 7]),
        ("Do not release 6", []), ("Release all except 6", []), ("I am away until 6", []),
        ("Hello,\n> release 6", []),
        ("release 6 at 10:30", []), ("Thanks\nrelease 6", []),
    ]

    @Test(
        "a reply may be a polite sentence, and one that may mean something else releases nothing",
        arguments: replies)
    func reply(text: String, numbers: [UInt32]) {
        let message =
            "Subject: Re: [\(String(repeating: "a", count: 24))]\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n\(text)\r\n"
        #expect(
            DigestReply(MessageView(MessageOctets(Array(message.utf8))))?.numbers.sorted() ?? [] == numbers)
    }
}
