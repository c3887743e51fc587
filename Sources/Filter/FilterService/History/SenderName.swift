import ClusterSharing
import MessageAnalysis
import SpamModel

/// The name under which the history of a message's sender is kept.
struct SenderName {
    /// Anybody can get an address at these, under any top-level domain.
    private static let freeMailers = MessageFeatures.freeMailers.union([
        "googlemail", "ymail", "me", "web", "mail", "zoho", "t-online", "orange", "libero", "zohomail", "aim",
        "email", "mac", "pm", "fastmail", "tutanota", "tuta", "posteo", "mailbox", "freenet", "free",
        "wanadoo",
        "laposte", "sfr", "virgilio", "seznam", "wp", "o2", "onet", "interia", "bk", "inbox", "list",
        "rambler",
        "sina", "aliyun", "foxmail", "daum", "rediffmail", "comcast", "att", "verizon", "btinternet",
        "bluewin",
        "uol", "onmicrosoft",
    ])

    /// These send what their users write, from addresses that all users share.
    private static let platforms: Set = [
        "docusign.net", "adobesign.com", "hellosign.com", "dropbox.com", "dropboxmail.com", "box.com",
        "wetransfer.com", "sharepointonline.com", "google.com", "googlegroups.com", "groups.io", "paypal.com",
        "intuit.com", "xero.com", "stripe.com", "squareup.com", "shopifyemail.com", "eventbrite.com",
        "calendly.com", "zoom.us", "canva.com", "notion.so", "surveymonkeyuser.com", "jotform.com",
        "zendesk.com",
        "freshdesk.com", "atlassian.net", "salesforce.com", "sendgrid.net", "amazonses.com",
        "mailchimpapp.com",
        "brevosend.com", "ccsend.com", "substack.com", "wixemails.com", "github.com", "linkedin.com",
        "facebookmail.com",
    ]

    let author: NamedAddress
    let host: HostName
    /// The registrable domain. At a free mail provider, the address.
    let text: String
    let isFreeMail: Bool
    /// The domain in Reply-To, if it is another one.
    let replyHost: HostName?

    /// Nil unless From has exactly one address.
    init?(_ view: MessageView) {
        guard view.from.count == 1, let host = view.from[0].host else { return nil }
        (author, self.host, isFreeMail) = (view.from[0], host, Self.isFreeMail(host))
        text = isFreeMail ? view.from[0].address : host.registrableDomain
        replyHost = view.replyTo.first?.host.flatMap {
            $0.registrableDomain == host.registrableDomain ? nil : $0
        }
    }

    var isPlatform: Bool { Self.platforms.contains(host.registrableDomain) }

    /// False if the domain may have sent the message for somebody else. A platform that is not listed shows this in Reply-To.
    var isOwnMail: Bool { !isPlatform && replyHost == nil }

    /// Anybody can put a name into From, so mail that is not authenticated has a history of its own.
    func key(isAuthenticated: Bool) -> UInt64 {
        TableRecord.key(for: isAuthenticated ? text : "unproven " + text)
    }

    /// The sender that a lesson about this authenticated message counts for.
    var lessonKey: UInt64? { isOwnMail ? key(isAuthenticated: true) : nil }

    static func isFreeMail(_ host: HostName) -> Bool {
        freeMailers.contains(String(Substring(host.registrableDomain.utf8.prefix { $0 != 0x2E })))
    }
}
