package import MailValues

/// The `Received:` field that we put before a message (RFC 5321 §4.4).
///
/// Whatever a stranger chose (HELO, reverse name) is cut to a bound and keeps only the letters of domain
/// names and literals, so that it can neither end the field nor open a comment. With the longest of
/// everything the field stays within `octetLimit`.
package struct TraceHeader: Sendable {
    /// Octets of the field, line ends included.
    package static let octetLimit = 600
    /// Octets of a foreign name.
    static let nameOctets = 96
    /// Octets of our own name.
    static let hostOctets = 128
    /// Octets of TLS version and cipher, each.
    static let cipherOctets = 40
    /// Octets of what follows `for`: its braces, `;`, the date, white space and line ends.
    private static let tailOctets = 48

    /// As said in EHLO, HELO or LHLO; nil before it was said.
    package var hello: String?
    /// The client's name by DNS, confirmed forward.
    package var clientName: String?
    /// 0.0.0.0 if a proxy did not pass on the client's address.
    package var client: IPAddress
    /// Our own name.
    package var host: String
    package var transport: TransportName
    /// `TLSv1.3` and `TLS_AES_256_GCM_SHA384`.
    package var tls: (version: String, cipher: String)?
    package var id: QueueID
    /// The one recipient; nil as soon as there are two, since one would learn of the other (RFC 5321 §7.6).
    package var recipient: Mailbox?
    package var at: Timestamp

    package init(
        hello: String?, clientName: String? = nil, client: IPAddress, host: String, transport: TransportName,
        tls: (version: String, cipher: String)? = nil, id: QueueID, recipient: Mailbox? = nil, at: Timestamp
    ) {
        self.hello = hello
        self.clientName = clientName
        self.client = client
        self.host = host
        self.transport = transport
        self.tls = tls
        self.id = id
        self.recipient = recipient
        self.at = at
    }

    package func append(to octets: inout [UInt8]) {
        // A wrong clock can make the date longer than `tailOctets` assumes.
        octets.append(atMost: Self.octetLimit + Timestamp.textOctetsMost) { writer in
            putFrom(to: &writer)
            putBy(to: &writer)
            if let tls {
                writer.put("\r\n\t(")
                writer.put(foreign: tls.version, limit: Self.cipherOctets)
                writer.put(0x20)
                writer.put(foreign: tls.cipher, limit: Self.cipherOctets)
                writer.put(0x29)
            }
            putRecipient(room: Self.octetLimit - writer.count - Self.tailOctets, to: &writer)
            writer.put(";\r\n\t")
            writer.put(mailDate: CivilTime(at))
            writer.put("\r\n")
        }
    }

    private func putFrom(to writer: inout OctetWriter) {
        writer.put("Received: from ")
        writer.put(foreign: hello ?? "unknown", limit: Self.nameOctets)
        writer.put(" (")
        if let clientName {
            writer.put(foreign: clientName, limit: Self.nameOctets)
            writer.put(0x20)
        }
        guard client != .v4(0) else { return writer.put("address unknown)") }
        writer.put(client.isV4 ? "[" : "[IPv6:")  // RFC 5321 §4.1.3
        writer.put(client)
        writer.put("])")
    }

    private func putBy(to writer: inout OctetWriter) {
        writer.put("\r\n\tby ")
        writer.put(foreign: host, limit: Self.hostOctets)
        writer.put(" with ")
        writer.put(transport.text)
        writer.put(" id ")
        writer.put(id)
    }

    /// Only an address of printable ASCII that fits. The history of the message has the others.
    private func putRecipient(room: Int, to writer: inout OctetWriter) {
        guard let recipient else { return }
        let (local, domain) = (recipient.quotingStrayDots.localPart, recipient.domain.name)
        func isPlain(_ text: String) -> Bool {
            text.withOctets { $0.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != 0x3C && $0 != 0x3E } }
        }
        guard local.utf8.count + domain.utf8.count < room, isPlain(local), isPlain(domain) else { return }
        writer.put("\r\n\tfor <")
        writer.put(text: local)
        if !domain.isEmpty {
            writer.put(0x40)
            writer.put(text: domain)
        }
        writer.put(0x3E)
    }
}

extension OctetWriter {
    /// The letters of domain names and address literals stay, everything else becomes `?`.
    fileprivate mutating func put(foreign text: String, limit: Int) {
        text.withOctets { octets in
            if octets.isEmpty { put(0x3F) }
            for octet in octets.prefix(limit) { put(octet.isNameLetter ? octet : 0x3F) }
        }
    }
}

extension [UInt8] {
    mutating func append(_ id: QueueID) { append(atMost: QueueID.textOctets) { $0.put(id) } }
}

extension UInt8 {
    fileprivate var isNameLetter: Bool {
        switch self {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x3A, 0x5B, 0x5D, 0x5F: true
        default: false
        }
    }
}
