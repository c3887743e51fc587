/// Collects the links of one message without repetitions.
struct LinkCollector {
    private(set) var links: [Link] = []
    private(set) var exceedsLimits = false
    var textIndex = 0
    private var urlCount = 0
    private var seen: Set<Int> = []
    private var domains: Set<String> = []
    private var hosts: [String: HostName] = [:]

    mutating func add(_ page: HTMLScanner) {
        let base = page.base.flatMap { Link($0, source: .resource) { hostName($0) } }
        for reference in page.references {
            add(reference.url, reference.source, shown: page.visible[reference.shown].trimmed, base: base)
        }
    }

    mutating func add(_ url: ArraySlice<UInt8>, as source: Link.Source) {
        add(url, source, shown: [], base: nil)
    }

    /// A URL in the text of an anchor is not a link: the anchor may lead elsewhere.
    mutating func add(_ ranges: [Range<Int>], in text: [UInt8], outside anchors: ArraySlice<Range<Int>>) {
        if ranges.count > ViewLimits.urlsMost { exceedsLimits = true }
        var anchors = anchors
        for range in ranges {
            anchors = anchors.drop { $0.upperBound <= range.lowerBound }
            if anchors.first?.contains(range.lowerBound) != true {
                add(text[range], .text, shown: [], base: nil)
            }
        }
    }

    private mutating func add(
        _ url: ArraySlice<UInt8>, _ source: Link.Source, shown: ArraySlice<UInt8>, base: Link?
    ) {
        urlCount += 1
        guard urlCount <= ViewLimits.urlsMost, links.count < ViewLimits.linksMost else {
            exceedsLimits = true
            return
        }
        // The hash has a random key, so a sender cannot make two links collide.
        var hasher = Hasher()
        hasher.combine(source)
        hasher.combine(url.count)
        url.withUnsafeBytes { hasher.combine(bytes: $0) }
        shown.withUnsafeBytes { hasher.combine(bytes: $0) }
        guard !url.begins("cid:"), seen.insert(hasher.finalize()).inserted,
            var link = Link(url, source: source, hostName: { hostName($0) })
                ?? base?.resolving(url, source: source)
        else { return }
        if links.count >= ViewLimits.linksMost / 2,
            !domains.insert(link.host?.registrableDomain ?? link.scheme).inserted
        {
            exceedsLimits = true
            return
        }
        link.textIndex = textIndex
        link.shownText = Array(shown.cut(to: ViewLimits.shownOctetsLongest))
        link.shownHost = WrittenURLs.firstHost(in: link.shownText).map {
            hostName($0.drop { $0 & 0xC0 == 0x80 })
        }
        links.append(link)
    }

    private mutating func hostName(_ octets: ArraySlice<UInt8>) -> HostName {
        let key = String(decoding: octets, as: UTF8.self)
        if let known = hosts[key] { return known }
        let host = HostName(octets: octets)
        hosts[key] = host
        return host
    }
}
