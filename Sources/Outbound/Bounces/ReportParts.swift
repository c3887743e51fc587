import MessageFormat

/// The parts of a received message that a report is recognized by, without their transfer encoding.
struct ReportParts: LeafTaker {
    /// The first text part.
    private(set) var explanation: [UInt8] = []
    /// The part `message/feedback-report` (RFC 5965 §3).
    private(set) var feedback: [UInt8]?
    /// All header sections and parts, in their order.
    private(set) var everything: [UInt8] = []
    private var type = ""
    private var hasExplanation = false

    init(_ message: [UInt8]) {
        var walk = MIMEWalk()
        walk.take(message, &self)
        walk.finish(&self)
    }

    mutating func began(_ part: MIMEPart) {
        type = part.type
        if type == "message/feedback-report", feedback == nil { feedback = [] }
    }

    mutating func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {
        everything += octets
        if type == "message/feedback-report" { feedback? += octets }
        if kind == .text, !hasExplanation { explanation += octets }
    }

    mutating func ended(_ kind: MIMEWalk.LeafKind) { if kind == .text { hasExplanation = true } }
    mutating func takeHeader(_ octets: UnsafeRawBufferPointer) { everything += octets }
}

/// Header fields by their lower-case names. The first of a name counts.
struct Fields {
    private static let valueOctetsLongest = 1000
    private var values: [String: String] = [:]

    init(_ octets: [UInt8]) {
        for field in HeaderScan(octets).fields.reversed() {
            let value = unfolded(octets[field.valueOctets].prefix(Self.valueOctetsLongest))
            values[String(decoding: octets[field.nameOctets].map(\.loweredASCII), as: UTF8.self)] =
                String(decoding: value, as: UTF8.self)
        }
    }

    subscript(name: String) -> String? { values[name] }
}
