import MailValues
import RoutingPolicy
import Testing

@Suite("The provider's name")
struct ProviderNameTests {
    private let name = ProviderName(
        domain: Domain("news.example.org"),
        returnPath: Mailbox(localPart: "bounces", domain: Domain("news.example.org")))

    @Test(
        "Feedback-ID has the mailing and the tenant, and no label can add a field",
        arguments: [
            ("acme", "spring-1", "acme.spring-1:acme"), ("acme", nil, "acme"),
            (nil, "x", "_provider.x:_provider"),
            ("acme", "a:beta ü", "acme.a_3abeta_20_c3_bc:acme"), ("acme.x", nil, "acme_2ex"),
        ] as [(String?, String?, String)])
    func feedbackID(tenant: String?, mailing: String?, start: String) {
        #expect(name.feedbackID(tenant: tenant, mailing: mailing) == start + ":newsexampleorg")
    }

    @Test("long labels give short identifiers that still differ")
    func longLabel() {
        let identifiers = ["a", "b"].map {
            name.feedbackID(tenant: "acme", mailing: String(repeating: ":", count: 199) + $0).prefix {
                $0 != ":"
            }
        }
        #expect(identifiers[0] != identifiers[1])
        #expect(identifiers.allSatisfy { $0.count == ProviderName.identifierOctetsLongest })
    }

    @Test(
        "the sender's id has 5 to 15 characters",
        arguments: [("x.io", "xio00"), ("mail.long-name.example", "maillongnameexa")])
    func senderID(domain: String, id: String) {
        #expect(ProviderName(domain: Domain(domain)).feedbackID(tenant: "a", mailing: nil) == "a:" + id)
    }

    @Test(
        "the return path may have a tag",
        arguments: [("Bounces", true), ("bounces+7", true), ("bounces2", false)])
    func returnPath(localPart: String, isReturnPath: Bool) {
        let sender = Mailbox(localPart: localPart, domain: Domain("news.example.org"))
        #expect(name.isReturnPath(.mailbox(sender)) == isReturnPath)
    }
}
