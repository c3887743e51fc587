package import FilterValues
package import MailValues
import MessageFormat

/// A message on its way through the milters. Each sees the changes of those before it.
package struct EditableMessage: Sendable {
    package struct Field: Sendable, Equatable {
        package var name: [UInt8]
        /// All between the colon and the last line end.
        package var value: [UInt8]
        /// The node's own Received field. As in Postfix and Sendmail, milters do not see it.
        package var isHidden = false
        /// The current milter has added or changed it.
        var isNew = false

        package var octets: [UInt8] { name + [0x3A] + value + [0x0D, 0x0A] }
    }

    /// The header section must fit the first piece in the store.
    package static let headerOctetsLongest = 300 * 1024
    package static let recipientsAddedMost = 1000
    /// A name cannot be folded, and must leave room in its line for the start of the value.
    static let nameOctetsLongest = 900

    package private(set) var fields: [Field]
    package private(set) var body: MessageOctets
    package private(set) var isHeaderChanged = false
    /// Nil unless a milter has replaced the body. Its lines end with CRLF.
    package private(set) var newBody: [UInt8]?
    package private(set) var newSender: ReversePath?
    package private(set) var addedRecipients: [Mailbox] = []
    package private(set) var deletedRecipients: [Mailbox] = []
    /// Completes addresses without a domain.
    private let hostname: Domain
    private let bodyOctetsMost: Int
    /// The pieces of a new body that one milter has sent so far.
    private var partialBody: [UInt8]?

    /// - Parameters:
    ///   - start: the message up to at least the end of its header section. Its first field is the node's Received.
    ///   - rest: the remaining pieces.
    package init(start: [UInt8], rest: MessageOctets, hostname: Domain, bodyOctetsMost: Int) {
        var limits = HeaderLimits()
        (limits.sectionOctets, limits.fieldCount) = (.max, .max)
        let scan = HeaderScan(start, limits: limits)
        fields = scan.fields.enumerated().map { index, field in
            var value = start[field.valueOctets]
            for end: UInt8 in [0x0A, 0x0D] where value.last == end { value.removeLast() }
            return Field(name: Array(start[field.nameOctets]), value: Array(value), isHidden: index == 0)
        }
        let first = Array(start[scan.sectionEnd...])
        body = MessageOctets(pieceCount: 1 + rest.pieceCount) { $0 == 0 ? first : rest.piece($0 - 1) }
        self.hostname = hostname
        self.bodyOctetsMost = bodyOctetsMost
    }

    /// Applies one change that a milter sent at the end of the message. Call `finishChanges` after its last.
    package mutating func apply(_ packet: MilterPacket, options: MilterOptions) throws(NeighbourFailure) {
        switch packet.response {
        case .addHeader: try insert(Self.field(packet.texts(), options), at: fields.count)
        case .insertHeader:
            try insert(Self.field(packet.texts(from: 4), options), at: Int(packet.number(at: 0) ?? 0))
        case .changeHeader:
            try change(Self.field(packet.texts(from: 4), options), number: Int(packet.number(at: 0) ?? 1))
        case .replaceBody:
            if partialBody == nil { partialBody = [] }
            partialBody?.append(contentsOf: packet.data)
            guard partialBody?.count ?? 0 <= bodyOctetsMost else {
                throw NeighbourFailure("its new body is too large")
            }
        case .changeSender: newSender = try address(in: packet).map { .mailbox($0) } ?? .null
        case .addRecipient, .addRecipientWithParameters:
            guard let mailbox = try address(in: packet), addedRecipients.count < Self.recipientsAddedMost
            else {
                throw NeighbourFailure(
                    "it added an empty recipient, or more than \(Self.recipientsAddedMost)")
            }
            addedRecipients.append(mailbox)
        case .deleteRecipient:
            guard let mailbox = try address(in: packet), deletedRecipients.count < 1 << 16 else { return }
            addedRecipients.removeAll { $0 == mailbox }
            deletedRecipients.append(mailbox)
            // Intake completes other addresses without a domain, but not this one.
            if mailbox.localPart.lowercased() == "postmaster", !packet.data.contains(0x40) {
                deletedRecipients.append(Mailbox(localPart: mailbox.localPart, domain: Domain("")))
            }
        default: throw NeighbourFailure("it sent a reply that does not belong here")
        }
    }

    package mutating func finishChanges() {
        let folding = LineFolding(fields.filter(\.isNew))
        for index in fields.indices where fields[index].isNew {
            (fields[index].value, fields[index].isNew) = (folding.folded(fields[index]), false)
        }
        guard let octets = partialBody.take() else { return }
        var lines = Self.withCRLF(octets[...], folding: false)
        if !lines.isEmpty, lines.last != 0x0A { lines += [0x0D, 0x0A] }
        (newBody, body) = (lines, MessageOctets(lines))
    }

    private mutating func insert(_ field: Field, at index: Int) throws(NeighbourFailure) {
        fields.insert(field, at: min(index, fields.count))
        try noteHeaderChange()
    }

    /// An empty value deletes the field. If there is no such field, it is added.
    private mutating func change(_ field: Field, number: Int) throws(NeighbourFailure) {
        let same = fields.indices.filter {
            !fields[$0].isHidden && fields[$0].name.equalsIgnoringCase(field.name)
        }
        let isEmpty = field.value.allSatisfy(\.isBlank)
        guard let index = same.dropFirst(max(number, 1) - 1).first else {
            if !isEmpty { try insert(field, at: fields.count) }
            return
        }
        fields.replaceSubrange(index...index, with: isEmpty ? [] : [field])
        try noteHeaderChange()
    }

    private mutating func noteHeaderChange() throws(NeighbourFailure) {
        isHeaderChanged = true
        guard fields.reduce(0, { $0 + $1.name.count + $1.value.count + 3 }) <= Self.headerOctetsLongest else {
            throw NeighbourFailure("it made the header longer than \(Self.headerOctetsLongest) bytes")
        }
    }

    private static func field(
        _ texts: [ArraySlice<UInt8>], _ options: MilterOptions
    ) throws(NeighbourFailure) -> Field {
        guard texts.count == 2, (1...nameOctetsLongest).contains(texts[0].count),
            texts[0].allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x3A })
        else {
            throw NeighbourFailure("it sent a malformed header field")
        }
        let space: [UInt8] = options.flags.contains(.leadingSpace) ? [] : [0x20]
        return Field(name: Array(texts[0]), value: space + withCRLF(texts[1], folding: true), isNew: true)
    }

    /// A bare CR or LF would let a milter's text, which may quote the sender, end the header or the message.
    private static func withCRLF(_ text: ArraySlice<UInt8>, folding: Bool) -> [UInt8] {
        var octets: [UInt8] = []
        octets.reserveCapacity(text.count + text.count / 32)
        var (last, isAtLineEnd): (UInt8, Bool) = (0, false)
        for octet in text {
            defer { last = octet }
            guard octet == 0x0A || octet == 0x0D else {
                if exchange(&isAtLineEnd, with: false) {
                    octets += octet.isBlank ? [0x0D, 0x0A] : [0x0D, 0x0A, 0x09]
                }
                octets.append(octet)
                continue
            }
            if folding {
                isAtLineEnd = true
            } else if octet == 0x0D || last != 0x0D {
                octets += [0x0D, 0x0A]
            }
        }
        return octets
    }

    /// Nil for `<>`.
    private func address(in packet: MilterPacket) throws(NeighbourFailure) -> Mailbox? {
        var path = packet.texts().first ?? []
        // A display name may come first.
        if path.last == 0x3E, let open = path.firstIndex(of: 0x3C) {
            path = path[open...].dropFirst().dropLast()
        }
        guard !path.isEmpty else { return nil }
        let at = path.lastIndex(of: 0x40) ?? path.endIndex
        let (local, domain) = (path[..<at], path[at...].dropFirst())
        let isQuoted = local.count > 1 && local.first == 0x22 && local.last == 0x22
        func isPlain(_ octet: UInt8) -> Bool {
            octet > 0x20 && octet != 0x7F && !"<>\"\\,;()".utf8.contains(octet)
        }
        guard path.count <= 254, !local.isEmpty, domain.allSatisfy(isPlain),
            String(validating: path, as: UTF8.self) != nil,
            isQuoted ? local.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) : local.allSatisfy(isPlain)
        else { throw NeighbourFailure("it sent a malformed address") }
        return Mailbox(
            localPart: String(decoding: local, as: UTF8.self),
            domain: domain.isEmpty ? hostname : Domain(String(decoding: domain, as: UTF8.self)))
    }
}
