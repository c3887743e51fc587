package import FilterValues
import MailValues

/// What a match means. Only `malware` is a virus; the others add points to the score.
package enum SignatureClass: String, Sendable, CaseIterable {
    case malware, phishing, spam, unwanted, heuristic, encrypted

    package var findingKind: FindingKind {
        switch self {
        case .malware: .virus("found", 20, "a virus scanner found named malware")
        case .phishing: .virus("phishing", 5, "a phishing signature of a virus scanner matches")
        case .spam: .virus("spam", 4, "a spam signature of a virus scanner matches")
        case .unwanted: .virus("unwanted", 3, "a virus scanner found a potentially unwanted application")
        case .heuristic: .virus("heuristic", 2.5, "a heuristic of a virus scanner matches")
        case .encrypted: .virus("encrypted", 1, "a virus scanner cannot open an encrypted attachment")
        }
    }
}

extension FindingKind {
    package static let blockedByScanner = virus(
        "blocked", 10, "an ICAP server blocked the message without naming malware")
    package static let ignoredSignature = virus("ignored", 0, "a signature matches that the operator ignores")

    fileprivate static func virus(_ name: String, _ weight: Double, _ summary: String) -> FindingKind {
        FindingKind("virus." + name, weight: weight, cause: "virus", summary: summary)
    }
}

/// The name under which a scanner reports a match.
package struct Signature: Sendable, Hashable {
    package static let octetsLongest = 200

    /// Printable ASCII, without the suffixes that clamd adds.
    package let name: String
    /// clamd loaded it from a database that ClamAV's publisher did not sign.
    private let isUnofficial: Bool

    package init(_ reported: some StringProtocol) {
        var text = String(reported)[...].trimmed
        // With ExtendedDetectionInfo, clamd appends "(hash:size)".
        if text.last == ")", let open = text.lastIndex(of: "("), text[open...].contains(":") {
            text = text[..<open]
        }
        let suffix = ".UNOFFICIAL"
        isUnofficial = text.hasSuffix(suffix)
        name = text.dropLast(isUnofficial ? suffix.count : 0).printable(limit: Self.octetsLongest)
    }

    /// ClamAV reports its own limits as if they were matches.
    var report: ScanReport {
        name.hasPrefix("Heuristics.Limits.Exceeded")
            ? .incomplete("the message exceeds a limit of the scanner (\(name))") : .match(self)
    }

    /// - Parameter overrides: classes by the beginning of the name. The longest match applies.
    package func classified(overrides: [String: SignatureClass] = [:]) -> SignatureClass {
        let override = overrides.filter { name.hasPrefix($0.key) }.max { $0.key.count < $1.key.count }
        if let override { return override.value }
        let words = name.lowercased().split { !$0.isLetter }
        if words.starts(with: ["heuristics", "encrypted"]) { return .encrypted }
        if words.starts(with: ["not", "a", "virus"]) { return .unwanted }
        // Kaspersky begins the names of its generic detections with the method: HEUR:Trojan-Ransom.Win32.Generic.
        if words.first == "heur", words.dropFirst().first.flatMap({ Self.categories[$0] }) == .malware {
            return .malware
        }
        // Official names are Platform.Category.Family, and a family may have any name: Win.Worm.Spam.
        let category = words.prefix(isUnofficial ? words.count : 2).compactMap { Self.categories[$0] }.first
        // Sanesecurity has dozens of categories for spam, and few for malware.
        return category ?? (words.first == "sanesecurity" ? .spam : .malware)
    }

    private static let categories: [Substring: SignatureClass] = {
        let words: [SignatureClass: String] = [
            .malware: "malware malwarehash rogue trojan troj worm virus ransomware exploit backdoor eicar",
            .phishing: "phishing phish phishtank spear spearl urlhaus mbl",
            .spam: "spam spammer junk scam scamnailer bofhland",
            .unwanted: "pua pup adware riskware",
            .heuristic: "heuristics heuristic heur suspicious suspect foxhole badmacro shelter yara",
        ]
        return words.reduce(into: [:]) { table, entry in
            for word in entry.value.split(separator: " ") { table[word] = entry.key }
        }
    }()
}

extension Substring {
    /// Without surrounding white space and quotation marks.
    var trimmed: Substring {
        let isPadding = { (character: Character) in character.isWhitespace || character == "\"" }
        var text = drop(while: isPadding)
        while let last = text.last, isPadding(last) { text.removeLast() }
        return text
    }
}
