import DNSRecords
package import MailValues

/// Where a domain wants its TLS reports (RFC 8460 §3).
package enum ReportTarget: Sendable, Hashable, CustomStringConvertible {
    case mail(Mailbox)
    case web(WebAddress)

    /// Targets of one domain that get the report. Otherwise one record could cause any amount of mail.
    package static let countMost = 5
    private static let localPartOctetsLongest = 128

    init?(_ uri: Substring) {
        if let url = WebAddress(String(uri)) {
            self = .web(url)
            return
        }
        guard uri.prefix(7).lowercased() == "mailto:" else { return nil }
        let parts = Self.unescaped(uri.dropFirst(7).prefix { $0 != "?" }).split(separator: "@")
        guard parts.count == 2, let domain = DNSName.normalized(String(parts[1])), domain.contains("."),
            parts[0].utf8.count <= Self.localPartOctetsLongest, parts[0].first != "-",
            parts[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".+-_=".contains($0)) })
        else { return nil }
        self = .mail(Mailbox(localPart: String(parts[0]), domain: Domain(domain)))
    }

    package var description: String {
        switch self {
        case .mail(let mailbox): "mailto:\(mailbox)"
        case .web(let url): url.description
        }
    }

    private static func unescaped(_ text: Substring) -> String {
        let pieces = text.split(separator: "%", omittingEmptySubsequences: false)
        let octets = pieces.dropFirst().flatMap { piece in
            [UInt8(piece.prefix(2), radix: 16) ?? 0] + piece.dropFirst(2).utf8
        }
        return String(decoding: Array(pieces[0].utf8) + octets, as: UTF8.self)
    }
}
