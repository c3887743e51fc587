import Cryptography
package import MailValues
package import MessageAnalysis

/// The approximate fingerprints of a message. If their computation changes, known campaigns no longer match.
package enum MessageShape {
    /// With fewer HTML elements, unrelated messages of one mail program have the same structure.
    static let tagsLeast = 40
    static let linkHostsMost = 8
    static let filesMost = 2
    static let fileOctetsLeast = 1024

    /// Anybody can publish at these domains, so the path of a link says more than its host.
    private static let sharedDomains: Set = [
        "google.com", "youtube.com", "youtu.be", "goo.gl", "forms.gle", "microsoft.com", "office.com",
        "live.com",
        "1drv.ms", "dropbox.com", "github.com", "facebook.com", "instagram.com", "linkedin.com",
        "twitter.com",
        "x.com", "t.co", "t.me", "wa.me", "bit.ly", "tinyurl.com", "is.gd", "ow.ly", "cutt.ly", "zoom.us",
        "amazon.com", "sharepoint.com", "windows.net", "amazonaws.com", "googleapis.com", "box.com", "we.tl",
        "wetransfer.com", "docusign.net", "canva.com",
        // These rewrite the links of all their customers.
        "outlook.com", "urldefense.com", "proofpoint.com", "mimecast.com", "cudasvc.com", "sophos.com",
        "trendmicro.com", "sendgrid.net", "list-manage.com", "mandrillapp.com", "awstrack.me", "rs6.net",
        "hubspotlinks.com",
    ]

    /// Mail programs and virus scanners add links to these to every message.
    private static let footerDomains: Set = [
        "aka.ms", "avast.com", "avg.com", "avcdn.net", "yahoo.com", "yho.com", "proton.me",
    ]

    /// The most specific first.
    ///
    /// - Parameters:
    ///   - wordHashes: the first words of the visible text.
    ///   - provenDomain: the registrable domain in From, if it is authenticated. Links to it say nothing.
    ///   - isOwn: whether a host is in one of our domains. Spam quotes those, and so do our people's signatures.
    package static func fingerprints(
        of view: MessageView, wordHashes: [UInt32], provenDomain: String?,
        isOwn: (HostName) -> Bool = { _ in false }
    ) -> [Fingerprint] {
        var all: [Fingerprint] = []
        if let text = TextSketch(wordHashes: wordHashes)?.fingerprint { all.append(text) }
        for case let file? in files(view) { all.append(file) }
        if let links = links(view, besides: { $0.registrableDomain == provenDomain || isOwn($0) }) {
            all.append(links)
        }
        if let structure = structure(view) { all.append(structure) }
        return all
    }

    /// The form of a fingerprint that a message with a good rating carries.
    ///
    /// Anybody can send spam with the link hosts or the structure of good mail. Nodes report only the normal form, so
    /// such a campaign holds no good mail. An operator's order can name both forms.
    package static func inGoodMail(_ fingerprint: Fingerprint) -> Fingerprint {
        guard fingerprint.kind == .links || fingerprint.kind == .structure else { return fingerprint }
        var other = fingerprint
        other.digest = fingerprint.digest.map { ~$0 }
        return other
    }

    private static func files(_ view: MessageView) -> [Fingerprint?] {
        let chosen = view.parts.indices.filter { index in
            let part = view.parts[index]
            return part.isFile && part.sizeOctets >= fileOctetsLeast && !part.type.hasPrefix("image/")
        }.prefix(filesMost)
        guard !chosen.isEmpty else { return [] }
        let digests = view.fileDigests(of: Array(chosen))
        return chosen.map { digests[$0].flatMap { Fingerprint(.file, digest: $0) } }
    }

    private static func links(_ view: MessageView, besides isIgnored: (HostName) -> Bool) -> Fingerprint? {
        var targets: Set<[UInt8]> = []
        // Most links have the host of the link before, and add nothing.
        var finishedHost: String?
        for link in view.links where link.isWeb && targets.count < linkHostsMost {
            guard let host = link.host, host.name != finishedHost else { continue }
            finishedHost = host.name
            guard !isIgnored(host),
                !footerDomains.contains(host.registrableDomain)
            else { continue }
            let isShared = sharedDomains.contains(host.registrableDomain)
            if isShared { finishedHost = nil }
            targets.insert(isShared ? link.url : Array(host.registrableDomain.utf8))
        }
        guard !targets.isEmpty else { return nil }
        let text = targets.sorted { $0.lexicographicallyPrecedes($1) }.joined(separator: [0x0A])
        return Fingerprint(.links, digest: SHA256.digest(of: Array(text)))
    }

    private static func structure(_ view: MessageView) -> Fingerprint? {
        guard let html = view.texts.first(where: { $0.html != nil })?.html, html.tagCount >= tagsLeast else {
            return nil
        }
        // Servers add their fields on top, so those from From on are the sender's.
        let names = view.fields.drop { $0.name != "from" }.map(\.name).filter { !$0.hasPrefix("x-") }
        let counts = [
            html.tagCount, html.commentCount, html.imageCount, html.linkedImageCount, html.formCount,
        ]
        let text = (names + view.parts.map(\.type) + counts.map { String($0) }).joined(separator: " ")
        return Fingerprint(.structure, digest: SHA256.digest(of: Array(text.utf8)))
    }
}
