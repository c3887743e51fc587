import FilterValues
import MailValues
import MessageAnalysis

/// Compares where links lead with what they show.
enum LinkRules {
    private static let privateNetworks = NetworkSet(
        [
            "10.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7",
            "::1/128",
        ]
        .compactMap { Network($0) })

    /// Mail gateways rewrite links to these domains, and replies quote them.
    private static let linkCheckers: Set = [
        "outlook.com", "urldefense.com", "proofpoint.com", "mimecast.com",
    ]

    static let all: [Rule] = [
        Rule(
            "link.disguised-host", 3, "The host of a link is written in a disguised form", cause: "link-host"
        ) {
            $0.links.first { $0.isHostDisguised && $0.source != .text }?.url.text
        },
        Rule("link.mixed-alphabets", 4, "The host of a link mixes alphabets", cause: "link-host") {
            $0.linkHosts.first {
                $0.name.includes("xn--") && !Skeleton.disguisedWords(in: $0.decoded).isEmpty
            }?.name
        },
        Rule("link.address", 1.8, "A link leads to a public IP address", cause: "link-host") {
            $0.linkHosts.first { $0.address.map(privateNetworks.contains) == false }?.name
        },
        Rule("link.user-name", 2.5, "A link has a false host name before an @", cause: "link-host") {
            $0.links.first { $0.user?.utf8.contains(0x2E) == true && $0.scheme != "ftp" }?.url.text
        },
        Rule("html.refresh", 2, "The HTML redirects to a web page", cause: "html-active") {
            $0.links.first { $0.source == .refresh }?.url.text
        },
        Rule("_link.shows-other") { misleading($0) { _ in true } },
        Rule("_link.shows-https") {
            misleading($0) { $0.scheme == "http" && $0.shownText.starts(with: "https:".utf8) }
        },
        Rule("_link.shows-protected") { message in
            misleading(message) { link in
                link.shownHost.map { message.brands.owns($0) || message.own.owns($0) } == true
            }
        },
        Rule("_link.to-author") { message in
            message.linkHosts.contains { $0.registrableDomain == message.authorDomain } ? "" : nil
        },
        Rule("_link.one-target") { message in
            let anchors = message.links.filter { $0.source == .anchor }
            return anchors.count >= 3 && anchors.allSatisfy { $0.url == anchors[0].url }
                ? anchors[0].url.text : nil
        },
        Rule("_link.many-subdomains") { message in
            let domain = message.linkHosts.first?.registrableDomain
            return message.linkHosts.count >= 4
                && message.linkHosts.allSatisfy { $0.registrableDomain == domain } ? domain : nil
        },
        Rule("_link.has-recipient") {
            guard let address = $0.context.recipients.first?.description else { return nil }
            return $0.links.prefix(ImpersonationRules.linkHostsMost).first {
                $0.path.contains(0x40) && $0.path.includes(address)
            }?.host?.name
        },
    ]

    /// The first link whose text is a host in another domain than its target.
    ///
    /// A newsletter counts clicks in its own domain or in that of its mail service, so those targets are not misleading.
    private static func misleading(_ message: RuleMessage, where applies: (Link) -> Bool) -> String? {
        for link in message.links {
            guard let shown = link.shownHost, let host = link.host,
                shown.registrableDomain != host.registrableDomain,
                applies(link)
            else { continue }
            let domain = host.registrableDomain
            if message.circumstances.contains(.authenticated), shown.registrableDomain == message.authorDomain
            {
                continue
            }
            if domain == message.authorDomain || domain == message.senderDomain { continue }
            if linkCheckers.contains(domain) || domain == message.reverseName?.registrableDomain { continue }
            return "shows \(shown.name) and leads to \(host.name)"
        }
        return nil
    }
}
