import MailValues
import Testing

@testable import Bounces

@Suite("Report addresses")
struct BounceSettingsTests {
    private var settings: BounceSettings {
        var settings = BounceSettings()
        settings.addresses = [Mailbox(localPart: "bounce", domain: Domain("a.example"))]
        settings.domains = [Domain("b.example")]
        settings.feedbackAddresses = [Mailbox(localPart: "fbl", domain: Domain("mail.c.example"))]
        return settings
    }

    @Test(
        "only the configured addresses and their VERP forms are read",
        arguments: [
            ("Bounce", "a.example", true), ("bounce+bob=x.example", "a.example", true),
            ("bounce-bob=x.example", "a.example", true), ("bounce-team", "a.example", false),
            ("bouncer", "a.example", false), ("any", "b.example", true), ("Postmaster", "b.example", false),
            ("fbl", "mail.c.example", true),
        ])
    func addresses(local: String, domain: String, isRead: Bool) {
        #expect(settings.isReportAddress(Mailbox(localPart: local, domain: Domain(domain))) == isRead)
    }

    @Test("a feedback address is used only for its own domain and the parents of that")
    func feedbackAddress() {
        let found = ["mail.c.example", "c.example", "ail.c.example", "a.example"].map {
            settings.feedbackAddress(for: Domain($0)) != nil
        }
        #expect(found == [true, true, false, false])
    }
}
