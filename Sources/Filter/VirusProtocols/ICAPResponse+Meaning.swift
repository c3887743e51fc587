import MailValues

extension ICAPResponse {
    static let reportsMost = 16

    package var closesConnection: Bool { self["connection"]?.lowercased() == "close" }

    /// The response to OPTIONS (RFC 3507 §4.10.2).
    package func info() throws(ScannerFailure) -> ScannerInfo {
        guard status == 200 else { throw .unexpected(statusLine) }
        let methods = (self["methods"] ?? "").uppercased().split { !$0.isLetter }
        return ScannerInfo(
            product: self["service"]?.printable(limit: 80), database: self["istag"]?.printable(limit: 40),
            icapMethod: methods.contains("REQMOD") && !methods.contains("RESPMOD") ? .reqmod : .respmod)
    }

    /// The response to a scan of `sentOctets`.
    package func reports(sentOctets: Int) throws(ScannerFailure) -> [ScanReport] {
        guard namedReports.isEmpty else { return reportsOfName(sentOctets: sentOctets) }
        if status == 413 || httpStatus == 413 {
            return [.incomplete("the message is too large for the scanner")]
        }
        if status == 204 { return [] }
        guard (200..<300).contains(status) else { throw .unexpected(statusLine) }
        if let httpStatus, httpStatus >= 500 { throw .unexpected("HTTP status \(httpStatus)") }
        if let httpStatus, httpStatus >= 300 { return [.blocked("HTTP status \(httpStatus)")] }
        // RFC 3507 §4.6: a server may return a clean message instead of 204.
        if bodyOctets == sentOctets { return [] }
        // A server that returns data during the scan can report a virus only by stopping. That must not pass as a guess.
        throw ScannerFailure("the scanner returned \(bodyOctets) of \(sentOctets) bytes and gave no reason")
    }

    /// The named reports, and the block if there is one. A block must not weigh less because it has a mild name.
    package func reportsOfName(sentOctets: Int) -> [ScanReport] {
        let named = namedReports
        let isRefused = status == 403 || httpStatus.map { (300..<500).contains($0) && $0 != 413 } == true
        let hasMatch = named.contains { if case .match = $0 { true } else { false } }
        let hasBlock = named.contains { if case .blocked = $0 { true } else { false } }
        let isReplaced = hasMatch && status != 204 && bodyOctets != sentOctets
        guard isRefused || isReplaced, !hasBlock else { return named }
        return named + [.blocked(httpStatus.map { "HTTP status \($0)" } ?? "ICAP status \(status)")]
    }

    /// RFC 3507 defines no field for this. These are from draft-stecher-icap-subid and from vendors.
    package var namedReports: [ScanReport] {
        var reports = fields.filter { $0.name == "x-infection-found" }.compactMap { Self.infection($0.lines) }
        reports += fields.filter { $0.name == "x-violations-found" }.flatMap { Self.violations($0.lines) }
        if reports.isEmpty {
            reports = ["x-virus-id", "x-virus-name", "x-fsecure-infection-name"].compactMap { self[$0] }
                .filter { !["", "no threats"].contains($0.lowercased()) }.map { Self.threat($0[...]) }
        }
        return reports.reduce(into: []) { if $0.count < Self.reportsMost, !$0.contains($1) { $0.append($1) } }
    }

    /// `Type=0; Resolution=2; Threat=Name;`. Type 1 is a policy violation, type 2 a container that was not opened.
    private static func infection(_ lines: [Substring]) -> ScanReport? {
        let parameters = lines.joined(separator: " ").split(separator: ";").map(\.trimmed)
        func value(_ name: String) -> Substring? {
            parameters.first { $0.lowercased().hasPrefix(name) }?.dropFirst(name.count).trimmed
        }
        guard let name = value("threat="), !name.isEmpty else { return nil }
        switch value("type=") ?? "" {
        case "1": return .blocked(name.printable(limit: Signature.octetsLongest))
        case "2": return .incomplete(name.printable(limit: Signature.octetsLongest))
        default: return threat(name)
        }
    }

    /// A count, then four lines each: file, threat, id, resolution. A negative id is not malware.
    private static func violations(_ lines: [Substring]) -> [ScanReport] {
        stride(from: 2, to: lines.count - 1, by: 4).filter { UInt(lines[$0 + 1]) != nil }.map {
            threat(lines[$0])
        }
    }

    private static func threat(_ name: Substring) -> ScanReport {
        // squidclamav passes on clamd's whole reply.
        let isReply = name.hasPrefix("stream: ") && name.hasSuffix(" FOUND")
        return Signature(isReply ? name.dropFirst("stream: ".count).dropLast(" FOUND".count) : name).report
    }
}
