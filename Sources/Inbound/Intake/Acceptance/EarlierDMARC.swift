import MailValues
import MessageFormat

/// The DMARC results in a message that came in earlier, and that a host inside now forwards.
struct EarlierDMARC {
    private var results: [(status: Substring, domains: [Substring])] = []

    init(in header: HeaderEdit) {
        for value in header.values(of: "Authentication-Results") {
            let parts = value.split(separator: 0x3B)
            // Microsoft 365 writes `dmarc=none` on its users' own mail, without the server name of RFC 8601 §2.2.
            let namesServer = parts.first?.contains(0x3D) == false
            for part in parts {
                let words = String(decoding: part, as: UTF8.self).lowercased().split(
                    whereSeparator: \.isWhitespace)
                guard let status = words.first, status.hasPrefix("dmarc="),
                    namesServer || status == "dmarc=fail"
                else { continue }
                results.append((status, words.filter { $0.hasPrefix("header.from=") }))
            }
        }
    }

    func failed(for author: Domain) -> Bool {
        results.contains { $0.status == "dmarc=fail" && $0.domains.contains(Self.property(author)) }
    }

    /// Whether a check of these authors did not pass. If From has several domains, the result names none.
    func doubts(_ authors: [Domain]) -> Bool {
        let properties = Set(authors.map(Self.property))
        return results.contains {
            $0.status != "dmarc=pass" && ($0.domains.isEmpty || !properties.isDisjoint(with: $0.domains))
        }
    }

    private static func property(_ domain: Domain) -> Substring {
        "header.from=\((domain.aLabel ?? domain).name)"
    }
}
