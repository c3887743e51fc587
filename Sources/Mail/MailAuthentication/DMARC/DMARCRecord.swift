/// What a domain asks receivers to do with mail that fails DMARC. It is advice only (RFC 9989 §7.4).
package enum DMARCPolicy: String, Sendable {
    case monitor = "none"
    case quarantine, reject
}

/// A DMARC policy record (RFC 9989 §4.7). Unknown and malformed tags are ignored (§4.8).
struct DMARCRecord: Sendable {
    private let tags: TagList

    init?(_ txt: [UInt8]) {
        tags = TagList(txt[...])
        guard tags.firstName == "v", tags["v"] == "DMARC1" else { return nil }
    }

    var isDKIMStrict: Bool { value("adkim") == "s" }
    var isSPFStrict: Bool { value("aspf") == "s" }
    var isPublicSuffix: Bool { value("psd") == "y" }
    var endsTreeWalk: Bool { isPublicSuffix || value("psd") == "n" }
    var hasPolicyForMissingDomains: Bool { tags["np"] != nil }

    /// The policy for an author domain, or nil if DMARC does not apply (RFC 9989 §4.10.1).
    func policy(isSubdomain: Bool, exists: Bool) -> DMARCPolicy? {
        guard var chosen = policy("p"), ["sp", "np"].allSatisfy({ tags[$0] == nil || policy($0) != nil })
        else {
            return hasReportAddress ? .monitor : nil
        }
        if isSubdomain { chosen = policy("sp") ?? chosen }
        if isSubdomain && !exists { chosen = policy("np") ?? chosen }
        guard value("t") == "y" else { return chosen }
        return chosen == .reject ? .quarantine : .monitor  // test mode lowers the policy by one level
    }

    private var hasReportAddress: Bool {
        (tags.rawValues["rua"] ?? []).split(separator: 0x2C).contains { uri in
            let parts = uri.trimmed.split(separator: 0x3A, maxSplits: 1)
            return parts.count == 2 && parts[0].allSatisfy { $0.isAlphanumeric(or: "+-.") }
        }
    }

    private func policy(_ tag: String) -> DMARCPolicy? { value(tag).flatMap(DMARCPolicy.init) }
    private func value(_ tag: String) -> String? { tags[tag]?.lowercased() }
}
