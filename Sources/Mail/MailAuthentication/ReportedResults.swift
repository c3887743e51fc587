import MessageFormat

/// What another server's Authentication-Results field claims (RFC 8601 §2.2). The caller decides whether to trust it.
package struct ReportedResults: Sendable, Equatable {
    /// A longer field is ignored, because cutting it could shorten a domain.
    package static let octetsLongest = 8192

    /// The domains for which SPF, DKIM or DMARC passed, in lower case.
    package private(set) var passed: [String] = []
    package private(set) var failsDMARC = false

    package init(_ values: [ArraySlice<UInt8>]) {
        for value in values where value.count <= Self.octetsLongest {
            for result in Self.plain(value).split(separator: 0x3B) {
                add(result)
            }
        }
    }

    private mutating func add(_ result: ArraySlice<UInt8>) {
        // The method may have a version, and white space may surround "/" and "=".
        guard let equals = result.firstIndex(of: 0x3D) else { return }
        let method = ArraySlice(result[..<equals].prefix { $0 != 0x2F }.filter { !$0.isFoldingSpace }).text
        let words = result[(equals + 1)...].split(whereSeparator: \.isFoldingSpace).map(\.text)
        let properties: [String]
        switch "\(method)=\(words.first ?? "")" {
        case "spf=pass": properties = ["smtp.mailfrom="]
        case "dkim=pass": properties = ["header.d=", "header.i="]
        case "dmarc=pass": properties = ["header.from="]
        case "dmarc=fail": return failsDMARC = true
        default: return
        }
        let word = words.first { properties.contains(where: $0.hasPrefix) }
        let parts = word?.split(omittingEmptySubsequences: false) { $0 == "=" || $0 == "@" }
        if let domain = parts?.last, !domain.isEmpty { passed.append(String(domain)) }
    }

    /// In lower case, without comments, and without delimiters in quoted strings: both may quote the sender.
    private static func plain(_ value: ArraySlice<UInt8>) -> [UInt8] {
        var plain: [UInt8] = []
        var (rest, depth, isQuoted) = (value, 0, false)
        while let octet = rest.popFirst() {
            switch octet {
            case 0x5C: _ = rest.popFirst()
            case 0x22 where depth == 0: isQuoted.toggle()
            case _ where isQuoted: plain.append(octet.isAlphanumeric(or: "-_.@") ? octet.loweredASCII : 0x3F)
            case 0x28: depth += 1
            case 0x29 where depth > 0: depth -= 1
            default: plain.append(depth > 0 ? 0x20 : octet.loweredASCII)
            }
        }
        return plain
    }
}
