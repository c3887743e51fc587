/// An enhanced status code (RFC 3463 §2).
package struct EnhancedStatus: Hashable, Sendable, CustomStringConvertible {
    /// 2, 4 or 5.
    package let statusClass: UInt8
    package let subject: UInt16
    package let detail: UInt16

    @inlinable
    package init(_ statusClass: UInt8, _ subject: UInt16, _ detail: UInt16) {
        self.statusClass = statusClass
        self.subject = subject
        self.detail = detail
    }

    package var description: String { "\(statusClass).\(subject).\(detail)" }
}

/// An SMTP reply, ours or a peer's (RFC 5321 §4.2).
package struct Reply: Hashable, Sendable {
    /// A cause for which the node treats its own refusal differently from others with the same code.
    package enum Cause: Hashable, Sendable {
        /// The recipient is on the sender's suppression list.
        case suppression(sparesTransactional: Bool)
    }

    /// 200 to 559.
    package let code: UInt16
    /// Absent in 220, 221 to HELO clients, 334, 354 and replies to EHLO (RFC 2034 §4).
    package let enhanced: EnhancedStatus?
    /// It is neither sent nor stored, so a peer's reply never has one.
    package var cause: Cause?
    /// The text without code and enhanced status; lines are divided by LF.
    package let text: String

    @inlinable
    package init(_ code: UInt16, _ enhanced: EnhancedStatus? = nil, _ text: String) {
        self.code = code
        self.enhanced = enhanced
        self.text = text
    }

    package enum Severity: Sendable { case positive, intermediate, transient, permanent }

    package var severity: Severity {
        switch code / 100 {
        case 5: .permanent
        case 4: .transient
        case 3: .intermediate
        default: .positive
        }
    }

    package var isPositive: Bool { code / 100 == 2 }
    package var isTransient: Bool { code / 100 == 4 }
    package var isPermanent: Bool { code / 100 == 5 }

    /// Appends the wire form, CRLF at the end of each line; the enhanced status stands on every line (RFC
    /// 2034 §4).
    package func append(to octets: inout [UInt8]) {
        text.withOctets { all in
            var rest = all[...]
            while true {
                let end = rest.firstIndex(of: 0x0A)
                let line = UnsafeBufferPointer(rebasing: rest[..<(end ?? rest.endIndex)])
                octets.append(atMost: line.count + Self.framingOctetsMost) {
                    put(line, isLast: end == nil, to: &$0)
                }
                guard let end else { return }
                rest = rest[(end + 1)...]
            }
        }
    }

    /// Code, enhanced status and CRLF, with the largest numbers that their types allow.
    private static let framingOctetsMost = 24

    private func put(_ line: UnsafeBufferPointer<UInt8>, isLast: Bool, to writer: inout OctetWriter) {
        writer.put(decimal: code)
        writer.put(isLast ? 0x20 : 0x2D)
        if let enhanced {
            writer.put(decimal: enhanced.statusClass)
            writer.put(0x2E)
            writer.put(decimal: enhanced.subject)
            writer.put(0x2E)
            writer.put(decimal: enhanced.detail)
            writer.put(0x20)
        }
        writer.put(line)
        writer.put("\r\n")
    }
}

extension Reply: CustomStringConvertible {
    /// On one line, as logs and delivery reports show it.
    package var description: String {
        let flat = text.split(separator: "\n", omittingEmptySubsequences: false).joined(separator: " / ")
        return enhanced.map { "\(code) \($0) \(flat)" } ?? "\(code) \(flat)"
    }
}
