package import FilterValues

/// The findings about who sent a message.
package enum SenderFinding: String, Sendable, CaseIterable {
    case forgedOwnDomain = "auth.forged-own-domain"
    case ownDomain = "auth.own-domain"
    case wellKnownPass = "auth.well-known-pass"
    case wellKnownFail = "auth.well-known-fail"
    case failsOnList = "auth.fail-on-list"
    case ambiguousAuthor = "auth.ambiguous-from"
    case nothingPasses = "auth.none"
    case dmarcReject = "dmarc.reject"
    case dmarcQuarantine = "dmarc.quarantine"
    case dmarcFail = "dmarc.fail"
    case dmarcFailAtForwarder = "dmarc.fail-at-forwarder"
    case dmarcPass = "dmarc.pass"
    case spfFail = "spf.fail"
    case spfFailDirect = "spf.fail-direct"
    case spfSoftFail = "spf.softfail"
    case spfAllowsAll = "spf.allows-all"
    case dkimFail = "dkim.fail"
    case arcPass = "arc.pass"
    case noMailHost = "sender.no-mail-host"

    /// Brands that phishing imitates. None of them gives addresses in these domains to the public.
    package static let wellKnownSenders = [
        "amazon.com", "apple.com", "dhl.com", "ebay.com", "facebookmail.com", "fedex.com", "github.com",
        "gitlab.com", "accounts.google.com", "linkedin.com", "microsoft.com", "netflix.com", "paypal.com",
        "ups.com",
    ]

    package var kind: FindingKind {
        let (weight, summary) = definition
        return FindingKind(
            rawValue, weight: weight, cause: self == .noMailHost ? nil : "authentication", summary: summary)
    }

    package func finding(_ evidence: String) -> Finding {
        let kind = kind
        return Finding(
            kind.name, weight: kind.weight, evidence: evidence, cause: kind.cause, silencedBy: silencedBy,
            hardReason: self == .forgedOwnDomain ? .forgedOwnDomain : nil)
    }

    private var silencedBy: Circumstances {
        switch self {
        case .wellKnownPass, .dmarcPass, .arcPass: []
        case .noMailHost, .ambiguousAuthor: .authenticated
        case .failsOnList: [.authenticated, .forwarded]
        case .dmarcFailAtForwarder: [.authenticated, .mailingList]
        default: [.authenticated, .mailingList, .forwarded]
        }
    }

    private var definition: (weight: Double, summary: String) {
        switch self {
        case .forgedOwnDomain:
            (8, "From has one of our domains, and its DMARC or SPF record rules the sender out")
        case .ownDomain: (2.5, "From has one of our domains, and nothing authenticates it")
        case .wellKnownPass: (-3, "A well-known sender passes DMARC")
        case .wellKnownFail: (5, "A well-known sender fails DMARC")
        case .failsOnList:
            (2.5, "List mail from our domain or a well-known one fails an enforced DMARC policy")
        case .ambiguousAuthor:
            (5, "From shows our domain or a well-known one in a form that DMARC cannot check")
        case .nothingPasses: (0.5, "Neither SPF nor DKIM passes for any domain")
        case .dmarcReject: (3.5, "DMARC fails, and the domain asks for reject")
        case .dmarcQuarantine: (2.5, "DMARC fails, and the domain asks for quarantine")
        case .dmarcFail: (0.7, "DMARC fails, and the domain asks for no action")
        case .dmarcFailAtForwarder: (2, "DMARC failed when a trusted forwarder received the message")
        case .dmarcPass: (0, "DMARC passes; only the history of the domain earns a bonus")
        case .spfFail: (1.5, "The SPF record of the envelope sender does not allow the client")
        case .spfFailDirect: (2.5, "SPF fails, and the message has passed no other server")
        case .spfSoftFail: (0.7, "The SPF record of the envelope sender discourages the client")
        case .spfAllowsAll: (2, "The SPF record of the envelope sender allows every host")
        case .dkimFail: (1, "A DKIM signature is wrong, and no other is valid")
        case .arcPass: (0, "A trusted sealer confirms the From domain")
        case .noMailHost: (1.5, "The domain of the envelope sender cannot receive mail")
        }
    }
}
