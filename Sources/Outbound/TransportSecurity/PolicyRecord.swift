/// A TXT record of the form `v=VERSION; name=value; …`, as MTA-STS and TLSRPT use it.
package struct PolicyRecord: Sendable, Equatable {
    private let fields: [[Substring]]

    /// Nil unless exactly one of the records has this version (RFC 8461 §3.1, RFC 8460 §3).
    private init?(version: String, among records: [[UInt8]]) {
        let candidates = records.map {
            String(decoding: $0, as: UTF8.self).split(separator: ";").map(\.trimmed)
        }
        .filter { $0.first == "v=\(version)"[...] }
        guard candidates.count == 1 else { return nil }
        fields = candidates[0].dropFirst().map { $0.split(separator: "=", maxSplits: 1) }
    }

    private subscript(name: Substring) -> Substring? { fields.first { $0.count == 2 && $0[0] == name }?[1] }

    /// The id of the MTA-STS policy that the records at `_mta-sts` announce.
    package static func policyID(in records: [[UInt8]]) -> String? {
        guard let id = PolicyRecord(version: "STSv1", among: records)?["id"], id.utf8.count <= 32,
            id.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) })
        else { return nil }
        return String(id)
    }

    /// Where the records at `_smtp._tls` want reports. Unknown schemes are left out.
    package static func reportTargets(in records: [[UInt8]]) -> [ReportTarget] {
        let uris = PolicyRecord(version: "TLSRPTv1", among: records)?["rua"]?.split(separator: ",") ?? []
        var targets: [ReportTarget] = []
        for case let target? in uris.map({ ReportTarget($0.trimmed) })
        where targets.count < ReportTarget.countMost && !targets.contains(target) {
            targets.append(target)
        }
        return targets
    }
}

extension Substring {
    var trimmed: Substring {
        var text = drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text = text.dropLast() }
        return text
    }
}
