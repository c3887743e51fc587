import MailValues
import MessageFormat

/// A URL in a text, read as a browser reads it.
package struct Link: Sendable, Equatable {
    package enum Source: String, Sendable, CaseIterable {
        /// Written out in visible text, with a scheme or with "www.".
        case text
        /// The `href` of `a` or `area`.
        case anchor
        case image, form, refresh
        /// A frame, script, style sheet or object.
        case resource
        /// Only in `MessageView.fileLinks`.
        case qrCode = "qr-code"
        case pdf
    }

    package var source: Source
    /// The whole URL in UTF-8, with HTML entities decoded.
    package var url: [UInt8]
    /// In lower case: `http`, `https`, `ftp`, `mailto`, `data`, `javascript` and others. Relative and `cid:` URLs are
    /// not listed.
    package var scheme: String
    /// Nil for schemes without a host. For `mailto` it is the domain.
    package var host: HostName?
    /// What stands before "@". For `mailto` it is the local part.
    package var user: String?
    package var port: Int?
    /// Everything after host and port, with query and fragment.
    package var path: ArraySlice<UInt8> = []
    /// The host is written with percent escapes, invisible or full-width characters, or as an unusual number.
    package var isHostDisguised = false
    /// The visible text of an anchor in UTF-8.
    package var shownText: [UInt8] = []
    /// The first host name in `shownText`, unless it belongs to a mail address.
    package var shownHost: HostName?
    /// An index into `MessageView.texts`.
    package var textIndex = 0

    /// The scheme is `http`, `https` or `ftp`.
    package var isWeb: Bool { scheme == "https" || scheme == "http" || scheme == "ftp" }
}

extension Link {
    /// Follows the WHATWG URL standard. Nil for a relative URL, and for a web URL without a host.
    init?(_ text: ArraySlice<UInt8>, source: Source, hostName: (ArraySlice<UInt8>) -> HostName) {
        let url = Self.cleaned(text)
        var start = 0
        var scheme = "http"
        if !url.begins("www."), url.prefix(2).count(where: { $0 == "/" || $0 == "\\" }) < 2 {
            let colon = url.skip(from: 0) { $0.isLetterOrDigit || $0 == "-" || $0 == "+" }
            guard url.at(0).isLetter, url.at(colon) == ":", colon <= Self.schemeOctetsLongest else {
                return nil
            }
            (scheme, start) = (String(lowering: url[..<colon]), colon + 1)
        }
        self.init(source: source, url: url, scheme: scheme)
        var end = start
        if isWeb {
            start = url.skip(from: start) { $0 == "/" || $0 == "\\" }
            end = url.skip(from: start) { $0 != "/" && $0 != "\\" && $0 != "?" && $0 != "#" }
            read(authority: url[start..<end], hostName)
            guard host != nil else { return nil }
        } else if scheme == "mailto" {
            end = url.skip(from: start) { $0 != "?" && $0 != "," }
            let address = EncodedWords.unescaped(url[start..<end], escape: 0x25)
            if address.contains(0x40) { read(authority: address.trimmed, hostName) }
        }
        // The host is read first, so that a long user name cannot hide it.
        if url.count > ViewLimits.urlOctetsLongest {
            self.url = Array(url[...].cut(to: ViewLimits.urlOctetsLongest))
        }
        path = self.url.dropFirst(end)
    }

    /// A relative URL with this link as its base. The host is not read again, because `url` may be cut before it.
    func resolving(_ relative: ArraySlice<UInt8>, source: Source) -> Link? {
        guard isWeb else { return nil }
        let relative = Self.cleaned(relative)
        let end = (relative.first == 0x2F ? nil : path.lastIndex(of: 0x2F)) ?? path.startIndex
        let whole = url[..<end] + (relative.first == 0x2F ? [] : [0x2F]) + relative
        var link = self
        (link.source, link.url) = (source, Array(whole[...].cut(to: ViewLimits.urlOctetsLongest)))
        link.path = link.url.dropFirst(path.startIndex)
        return link
    }

    private static let schemeOctetsLongest = 32

    private static func cleaned(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var url = Array(text.trimmed)
        if url.reduce(0xFF, min) < 0x20 { url.removeAll { $0 == "\t" || $0 == "\n" || $0 == "\r" } }
        return url
    }

    private mutating func read(authority: ArraySlice<UInt8>, _ hostName: (ArraySlice<UInt8>) -> HostName) {
        var written = authority
        if let at = written.lastIndex(of: 0x40) {
            user = String(decoding: written[..<at].cut(to: ViewLimits.shownOctetsLongest), as: UTF8.self)
            written = written[(at + 1)...]
        }
        if written.last != 0x5D, let colon = written.lastIndex(of: 0x3A) {
            port = written[(colon + 1)...].number()
            written = written[..<colon]
        }
        let isEscaped = written.contains(0x25)
        if isEscaped { written = EncodedWords.unescaped(written, escape: 0x25).trimmed.prefix { $0 != "/" } }
        if written.last == 0x2E { written.removeLast() }
        guard written.first == 0x5B || written.allSatisfy({ $0 > 0x20 && $0 != "<" && $0 != ">" }) else {
            return
        }
        let found = hostName(written)
        guard !found.name.isEmpty else { return }
        host = found
        isHostDisguised = isEscaped
        if found.address?.isV4 == true || !written.isASCII {
            isHostDisguised =
                isEscaped || found.decoded != String(decoding: written, as: UTF8.self).lowercased()
        }
    }
}

extension ArraySlice<UInt8> {
    /// The longest start of UTF-8 text that has at most `length` octets and no partial character.
    func cut(to length: Int) -> Self {
        guard count > length else { return self }
        return self[
            ..<Swift.max(startIndex, skipBack(from: startIndex + length + 1) { $0 & 0xC0 == 0x80 } - 1)]
    }
}
