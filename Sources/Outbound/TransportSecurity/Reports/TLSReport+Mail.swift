package import MailValues

extension TLSReport {
    /// The report as a message (RFC 8460 §5.3).
    ///
    /// - Parameter compressed: Its JSON form in gzip format.
    package func mail(
        about domain: String, day: Int, compressed: [UInt8], from sender: Mailbox, to recipients: [Mailbox],
        now: Timestamp
    ) -> [UInt8] {
        let submitter = (sender.domain.aLabel ?? sender.domain).name
        let (start, token) = (day * 86_400, id.prefix { $0 != "@" })
        var date: [UInt8] = []
        now.appendMailDate(to: &date)
        let encoded = Base64.encode(compressed)
        let attachment = stride(from: 0, to: encoded.count, by: 76).map {
            String(decoding: encoded[$0...].prefix(76), as: UTF8.self)
        }
        let text = """
            From: \(sender.localPart)@\(submitter)
            To: \(recipients.map(\.description).joined(separator: ",\n "))
            Date: \(String(decoding: date, as: UTF8.self))
            Subject: Report Domain: \(domain)
             Submitter: \(submitter)
             Report-ID: <\(id)>
            Message-ID: <\(id)>
            TLS-Report-Domain: \(domain)
            TLS-Report-Submitter: \(submitter)
            TLS-Required: No
            Auto-Submitted: auto-generated
            MIME-Version: 1.0
            Content-Type: multipart/report; report-type="tlsrpt";
             boundary="=_\(token)"

            --=_\(token)
            Content-Type: text/plain; charset=us-ascii

            This is a report from \(submitter) on TLS with the mail hosts of \(domain).
            Sessions on \(range.start.prefix(10)) (UTC): \(successCount) successful, \(failureCount) failed.

            --=_\(token)
            Content-Type: application/tlsrpt+gzip
            Content-Transfer-Encoding: base64
            Content-Disposition: attachment;
             filename="\(submitter)!\(domain)!\(start)!\(start + 86_399)!\(token).json.gz"

            \(attachment.joined(separator: "\n"))
            --=_\(token)--

            """
        return text.utf8.flatMap { $0 == 0x0A ? [0x0D, 0x0A] : [$0] }
    }
}
