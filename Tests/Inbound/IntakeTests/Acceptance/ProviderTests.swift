import AdminProtocol
import CustomerObjects
import CustomerSupport
import MailAuthentication
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import Intake

@Suite("The provider's signature and return path at intake")
struct ProviderTests {
    private static let returnPath = "bounces@esp.example"
    private let site = CustomerFixture()

    init() {
        site.set(.domain, "esp.example", ["keyClients": ["192.0.2.99"]])
        for name in ["acme", "esp"] {
            site.set(.key, "s._domainkey.\(name).example", ["algorithm": "ed25519"])
        }
    }

    /// The code of the refusal, or the signing domains and the values of Feedback-ID.
    private func send(
        as author: String, sender: String, login: String? = nil, signing: String? = nil
    ) async -> String {
        let fixture = IntakeFixture { [site] in
            $0.authors = .any
            $0.changeRelay = {
                $0.attach(to: site.directory)
                $0.accounts["all@beta.example"] = .unlimited
                let domain = Domain("esp.example")
                $0.provider = ProviderName(
                    domain: domain, returnPath: Mailbox(localPart: "bounces", domain: domain))
            }
            $0.signer = DKIMSigner(source: site.directory)
        }
        let guest = fixture.guest(account: login)
        guest.hello()
        let signature = signing.map { "DKIM-Signature: v=1; h=from:\($0); b=abc\r\n" } ?? ""
        let answer = guest.send(
            signature + "From: \(author)\r\nFeedback-ID: own\r\n\r\nHi\r\n", from: sender,
            to: ["a@far.example"])
        if let code = answer?.refusalCode { return "\(code)" }
        if answer == nil { await guest.workUntilAnswered() }
        let lines = (fixture.onlyContent ?? "").split(separator: "\r\n")
        let domains = lines.filter { $0.hasPrefix(" d=") }.map { $0.dropFirst(3).prefix { $0 != "." } }
        let values = lines.filter { $0.hasPrefix("Feedback-ID: ") }.map { $0.dropFirst(13) }
        return (domains + values).joined(separator: " ")
    }

    @Test(
        "feedback fields that the client has signed stay, and the provider does not sign them",
        arguments: [
            ("Feedback-ID", "acme own"), ("cfbl-address", "acme own"),
            ("subject", "acme esp acme:espexample"),
        ])
    func signedByClient(name: String, outcome: String) async {
        let anna = "anna@acme.example"
        #expect(await send(as: anna, sender: anna, login: anna, signing: name) == outcome)
    }

    @Test(
        "the provider signs for its customers, and never where DMARC would take that for a signature that they may not have",
        arguments: [
            ("anna@acme.example", returnPath, "anna@acme.example", "acme esp acme:espexample"),
            ("anna@acme.example", returnPath, nil, "acme esp acme:espexample"),
            ("anna@beta.example", returnPath, "anna@beta.example", "esp beta:espexample"),
            ("sam@stranger.example", "sam@stranger.example", nil, "own"),
            ("boss@esp.example", "all@beta.example", "all@beta.example", "own"),
            ("boss@pay.esp.example", "all@beta.example", "all@beta.example", "own"),
            ("anna@acme.example", "anna@beta.example", "anna@beta.example", "own"),
            ("boss@esp.example", returnPath, "anna@beta.example", "550"),
        ] as [(String, String, String?, String)])
    func signatures(author: String, sender: String, login: String?, outcome: String) async {
        #expect(await send(as: author, sender: sender, login: login) == outcome)
    }
}
