import MessageAnalysis

extension Traits {
    static let linksMost = 32

    mutating func addSender(_ view: MessageView, name words: Words) {
        guard let from = view.from.first, let host = from.host else { return add("from.none", if: true) }
        let (name, local, domain) = (Array(from.name.utf8), Array(from.localPart.utf8), Array(host.name.utf8))
        func hasWordOfName(_ text: [UInt8]) -> Bool {
            words.all.contains { word in
                let word = words[word]
                return word.count > 2
                    && text.indices.contains { text[$0] == word.first && text[$0...].starts(with: word) }
            }
        }
        let (isInDomain, isInLocalPart) = (hasWordOfName(domain), hasWordOfName(local))
        add("from.name-in-domain", if: isInDomain)
        add("from.name-in-local", if: isInLocalPart)
        add("from.name-unrelated", if: !name.isEmpty && !isInDomain && !isInLocalPart)
        add("from.name-address", if: name.count(of: "@") > 0)
        add("from.name-capitals", if: Self.isMostlyCapitals(name))
        add("from.name-symbol", if: from.name.unicodeScalars.contains(where: Self.isSymbol))
        add("from.name-long", if: words.all.count > 3)
        add("from.random", if: local.looksRandom)
        add("from.digits", if: local.contains { $0.isDigit })
        add("from.long", if: local.count > 24)
        add("from.role", if: Self.roles.contains(from.localPart))
        add("from.domain-digit", if: host.registrableDomain.utf8.contains { $0.isDigit })
        add("from.domain-random", if: domain.looksRandom)
        add("from.domain-long", if: host.registrableDomain.utf8.count > 18)
        add("from.deep", if: domain.count(of: ".") > 2)
        add("from.hyphens", if: domain.count(of: "-") > 1)
        addTopLevelDomain("from.tld", of: host)
    }

    mutating func addSubject(_ subject: String, wordCount: Int) {
        let octets = Array(subject.utf8)
        add("subject.none", if: wordCount == 0)
        add("subject.long", if: wordCount > 12)
        add("subject.capitals", if: Self.isMostlyCapitals(octets))
        add("subject.exclamation", if: octets.count(of: "!") > 0)
        add("subject.address", if: octets.count(of: "@") > 0)
        add("subject.symbol", if: subject.unicodeScalars.contains(where: Self.isSymbol))
        add("subject.number", if: octets.longestRun { $0.isDigit } > 5)
        add("subject.gap", if: octets.longestRun { $0 == 0x20 } > 4)
    }

    mutating func addParts(_ view: MessageView, wordCount: Int) {
        var kinds: UInt8 = 0x30
        for part in view.parts where part.isFile {
            kinds |= 4
            add("file.type", part.type.utf8)
            if let ending = part.fileExtension { add("file.extension", ending.utf8) }
        }
        for text in view.texts where !text.source.isEmpty {
            kinds |= text.html == nil ? 1 : 2
            if let charset = text.charset, !Self.usualCharsets.contains(charset) {
                add("charset", charset.utf8)
            }
            add("base64-ascii", if: text.isASCII && view.parts[text.partIndex].encoding == "base64")
            guard let html = text.html else { continue }
            add("html.tags", html.tagCount, steps: 10, 40, 150, 500)
            add("html.fragment", if: !html.hasHTMLTag)
            add("html.split-words", if: html.splitWordCount > 1)
            add("html.hidden", if: text.hidden.count > text.visible.count)
            add("html.image-only", if: html.imageCount > 0 && text.visible.count < 300)
            add("html.form", if: html.formCount > 0)
        }
        add("parts", CollectionOfOne(kinds))
        add("words", wordCount, steps: 3, 20, 60, 150, 290)
    }

    mutating func addLinks(_ view: MessageView) {
        let sender = view.from.first?.host?.registrableDomain
        var (count, ownCount, previous) = (0, 0, "")
        for link in view.links.prefix(Self.linksMost) where link.isWeb {
            guard let host = link.host else { continue }
            count += 1
            if host.registrableDomain == sender { ownCount += 1 }
            if host.name != previous { addLinkHost(host) }
            previous = host.name
            if let shown = link.shownHost {
                add(
                    shown.registrableDomain == host.registrableDomain ? "link.as-shown" : "link.not-as-shown",
                    if: true)
            }
            add("link.user", if: link.user != nil)
            add("link.port", if: link.port != nil)
            add("link.bare", if: link.path.count < 2)
            add("link.long", if: link.path.count > 150)
            let file = link.path.prefix(150).prefix { $0 != UInt8(ascii: "?") }
            add("link.script", if: file.suffix(4).elementsEqual(".php".utf8))
        }
        add("links", count, steps: 0, 1, 3, 10, 30)
        add("links.foreign", if: count > 0 && ownCount == 0)
        add("links.own", if: count > 0 && ownCount == count)
    }

    private mutating func addLinkHost(_ host: HostName) {
        guard host.address == nil else { return add("link.address", if: true) }
        add("link.deep", if: host.name.utf8.count(of: ".") > 3)
        add("link.random", if: host.registrableDomain.utf8.looksRandom)
        add("link.shortener", if: Self.shorteners.contains(host.registrableDomain))
        add(
            "link.hosting",
            if: host.registrableDomain.utf8.count(of: ".") > 1
                && host.registryDomain != host.registrableDomain)
        addTopLevelDomain("link.tld", of: host)
    }

    /// The second trait also covers the domains that the training mail does not contain.
    private mutating func addTopLevelDomain(_ name: StaticString, of host: HostName) {
        let domain = host.topLevelDomain
        guard !Self.usualTopLevelDomains.contains(domain) else { return }
        add(name, domain.utf8)
        add(name, if: domain.utf8.count > 2)
    }

    private static func isMostlyCapitals(_ text: some Sequence<UInt8>) -> Bool {
        let letters = text.count { $0.isLetter }
        return letters > 6 && text.count { $0.isCapital } * 10 > letters * 6
    }

    private static func isSymbol(_ scalar: Unicode.Scalar) -> Bool {
        (0x2100..<0x2C00).contains(scalar.value) || (0x1D000..<0x20000).contains(scalar.value)
    }

    private static let usualTopLevelDomains = set(
        "com org net edu gov de uk fr it es nl ca au jp example test")
    private static let usualCharsets = set("us-ascii utf-8 iso-8859-1 iso-8859-15 windows-1252")
    private static let roles = set(
        "noreply no-reply info support service admin sales contact news newsletter mail team hello")
    private static let shorteners = set(
        "bit.ly tinyurl.com t.co goo.gl ow.ly is.gd rebrand.ly cutt.ly t.ly rb.gy tiny.cc shorturl.at bit.do")
}
