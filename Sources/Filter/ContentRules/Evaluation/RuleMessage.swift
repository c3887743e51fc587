import FilterValues
import MailValues
import MessageAnalysis

/// A message, and what several rules derive from it. Each value is computed once.
final class RuleMessage {
    /// Spam software forges few Received fields. Longer chains are not parsed.
    static let hopsMost = 4

    let view: MessageView
    let context: MailContext
    let circumstances: Circumstances
    let own: OwnNames
    let brands: Brands
    let author: NamedAddress?
    let authorDomain: String?
    let replyTo: NamedAddress?
    let reverseName: HostName?
    let date: Timestamp?
    /// The subject and each visible text on one line each.
    private(set) var text: [UInt8] = []
    /// The text that a mail program shows: the first HTML body, or else the first plain one.
    let body: TextPart?
    let html: HTMLFacts?
    private(set) var wordCount = 0
    /// The web links that the reader can follow.
    let links: [Link]
    /// Those of `links` that are in QR codes or PDFs.
    let fileLinks: [Link]
    let linkHosts: [HostName]
    let fileCount: Int
    let imageFileCount: Int
    /// A DNS failure may be the only reason why the message is not authenticated.
    var isAuthenticationUnknown = false

    init(
        _ view: MessageView, context: MailContext, circumstances: Circumstances, own: OwnNames, brands: Brands
    ) {
        (self.view, self.context, self.circumstances) = (view, context, circumstances)
        (self.own, self.brands) = (own, brands)
        author = view.from.first { $0.host != nil } ?? view.from.first
        authorDomain = author?.host?.registrableDomain
        replyTo = view.replyTo.first
        date = view.date
        reverseName = if case .confirmed(let name) = context.reverseName { HostName(name) } else { nil }
        body = view.texts.first { !$0.isAttached && $0.html != nil } ?? view.texts.first { !$0.isAttached }
        html = body?.html
        fileLinks = Self.fileLinks(of: view)
        links = view.links.filter { $0.source != .image && $0.source != .resource && $0.isWeb } + fileLinks
        var names: Set<String> = []
        var hosts: [HostName] = []
        for index in links.indices {
            guard let host = links[index].host, host.name != hosts.last?.name else { continue }
            if names.insert(host.name).inserted { hosts.append(host) }
        }
        linkHosts = hosts
        fileCount = view.parts.count(where: \.isFile)
        imageFileCount = view.parts.count { $0.isFile && $0.type.hasPrefix("image/") }
        text.reserveCapacity(view.texts.reduce(256) { $0 + $1.visible.count })
        text.appendSearchable(Array((view.subject ?? "").utf8))
        for part in view.texts {
            text.append(0x0A)
            let words = text.appendSearchable(part.visible)
            if part.partIndex == body?.partIndex { wordCount = words }
        }
    }

    /// Nil if the client greets with an address or with a name that has no dot.
    lazy var hello: HostName? = context.helloName.flatMap { name in
        if name == reverseName?.name { return reverseName }
        return name.utf8.contains(0x2E) && helloAddress == nil ? HostName(name) : nil
    }

    lazy var helloAddress: IPAddress? = context.helloName.flatMap { name in
        name.utf8.last?.isDigit == true
            ? IPAddress(name) : name.hasPrefix("[") ? Domain(name).literalAddress : nil
    }

    lazy var senderDomain: String? = context.reversePath?.mailbox.map {
        HostName($0.domain.name).registrableDomain
    }

    /// The display name of the author, as `Skeleton.words` gives it.
    lazy var nameWords = Skeleton.words(of: author?.name ?? "")

    /// The Message-ID, split at the "@".
    lazy var messageID: (left: ArraySlice<UInt8>, right: ArraySlice<UInt8>)? = view.field("message-id")
        .flatMap { field in
            let inner = field.raw.drop { $0 == 0x3C }.prefix { $0 != 0x3E }
            return inner.lastIndex(of: 0x40).map { (inner[..<$0], inner[($0 + 1)...]) }
        }

    lazy var receivedCount = view.fields.indices.count { view.fields[$0].name == "received" }

    /// The Received fields that the client sent, newest first. Nil if the client is unknown or the chain is long.
    lazy var earlierHops: ArraySlice<ReceivedHop>? = {
        guard let client = context.client,
            receivedCount <= Self.hopsMost
        else { return nil }
        // A saved or forwarded message already has the field that records this client.
        let hops = view.hops
        guard context.id == nil || context.forwarder != nil,
            let arrival = hops.firstIndex(where: { $0.address == client })
        else { return hops[...] }
        return hops[(arrival + 1)...]
    }()

    /// Whether the client's reverse name or HELO name is in this registrable domain.
    func clientBelongs(to domain: String) -> Bool {
        reverseName?.registrableDomain == domain || hello?.registrableDomain == domain
    }
}
