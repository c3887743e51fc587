import MailValues

/// Writes MAIL and RCPT for one peer: each parameter only where it is offered.
///
/// What it writes is one line, whatever stands in the values: an octet that could end a line makes the write
/// fail, and leaves `octets` as they were.
struct EnvelopeCommands: Sendable {
    let peer: PeerCapabilities

    /// RFC 5321 §4.1.1.2.
    func appendMail(_ transaction: OutboundTransaction, to octets: inout [UInt8]) -> Bool {
        let start = octets.count
        octets.append("MAIL FROM:<")
        guard append(transaction.reversePath.mailbox, smtpUTF8: transaction.smtpUTF8, to: &octets) else {
            octets.removeSubrange(start...)
            return false
        }
        octets.append(0x3E)
        if peer.size != nil {
            octets.append(" SIZE=")
            octets.appendDecimal(transaction.sizeOctets)
        }
        if peer.eightBitMIME && transaction.body == .eightBitMIME { octets.append(" BODY=8BITMIME") }
        if peer.smtpUTF8 && transaction.smtpUTF8 { octets.append(" SMTPUTF8") }
        if peer.requireTLS && transaction.requiresTLS { octets.append(" REQUIRETLS") }  // RFC 8689 §2
        if peer.dsn {
            switch transaction.dsnReturn {
            case .full: octets.append(" RET=FULL")
            case .headers: octets.append(" RET=HDRS")
            case nil: break
            }
            if let id = transaction.dsnEnvelopeID, !id.isEmpty {
                octets.append(" ENVID=")
                octets.appendXText(id)
            }
        }
        octets.append("\r\n")
        return true
    }

    /// RFC 5321 §4.1.1.3; `smtpUTF8`: the transaction said so at MAIL.
    func appendRecipient(
        _ recipient: OutboundTransaction.Recipient, smtpUTF8: Bool, to octets: inout [UInt8]
    ) -> Bool {
        let start = octets.count
        octets.append("RCPT TO:<")
        guard append(recipient.mailbox, smtpUTF8: smtpUTF8, to: &octets), octets.last != 0x3C else {
            octets.removeSubrange(start...)
            return false
        }
        octets.append(0x3E)
        if peer.dsn {
            if let notify = recipient.notify, !notify.isEmpty { Self.append(notify, to: &octets) }
            if let original = recipient.originalRecipient {
                octets.appendOriginalRecipient(original, keepsUTF8: peer.smtpUTF8 && smtpUTF8)
            }
        }
        octets.append("\r\n")
        return true
    }

    private func append(_ mailbox: Mailbox?, smtpUTF8: Bool, to octets: inout [UInt8]) -> Bool {
        guard let mailbox else { return true }
        guard octets.appendPathText(mailbox.quotingStrayDots.localPart) else { return false }
        guard !mailbox.domain.name.isEmpty else { return true }
        octets.append(0x40)
        // RFC 6531 §3.2, §3.4
        let domain = peer.smtpUTF8 && smtpUTF8 ? mailbox.domain : mailbox.domain.aLabel ?? mailbox.domain
        return octets.appendPathText(domain.name)
    }

    /// RFC 3461 §4.1: NEVER stands alone.
    private static func append(_ notify: DSNNotify, to octets: inout [UInt8]) {
        octets.append(" NOTIFY=")
        guard !notify.contains(.never) else {
            octets.append("NEVER")
            return
        }
        var isFirst = true
        func add(_ word: StaticString, if wanted: DSNNotify) {
            guard notify.contains(wanted) else { return }
            if !isFirst { octets.append(0x2C) }
            isFirst = false
            octets.append(word)
        }
        add("SUCCESS", if: .success)
        add("FAILURE", if: .failure)
        add("DELAY", if: .delay)
    }
}

extension String {
    fileprivate var hasControlCharacter: Bool { withOctets { $0.contains { $0 < 0x20 || $0 == 0x7F } } }
}

extension [UInt8] {
    /// False if the text has a control character, which could end the command and begin another.
    fileprivate mutating func appendPathText(_ text: String) -> Bool {
        guard !text.hasControlCharacter else { return false }
        append(atMost: text.utf8.count) { $0.put(text: text) }
        return true
    }

    /// xtext (RFC 3461 §4): printable ASCII as it is, but `+` and `=`; everything else as `+` and two digits.
    fileprivate mutating func appendXText(_ text: some StringProtocol) {
        for octet in text.utf8 {
            if octet > 0x20 && octet < 0x7F && octet != 0x2B && octet != 0x3D {
                append(octet)
            } else {
                append(0x2B)
                append(Self.digit(octet >> 4))
                append(Self.digit(octet & 15))
            }
        }
    }

    /// ` ORCPT=rfc822;…`, or nothing if the value has no address type or is too long (RFC 3461 §4.2).
    fileprivate mutating func appendOriginalRecipient(_ value: String, keepsUTF8: Bool) {
        guard let original = TypedAddress(value),
            original.type.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x2B && $0 != 0x3D })
        else { return }
        var parameter = Array("ORCPT=\(original.type);".utf8)
        if original.isUTF8 {
            parameter += original.escapedAddress(keepsUTF8: keepsUTF8).utf8
        } else {
            parameter.appendXText(original.address)
        }
        // Escapes make an accepted value longer. The peer may refuse the recipient for that.
        guard parameter.count <= DSNExtension.originalRecipientOctets else { return }
        append(0x20)
        append(contentsOf: parameter)
    }

    private static func digit(_ value: UInt8) -> UInt8 { value < 10 ? 0x30 + value : 0x37 + value }
}
