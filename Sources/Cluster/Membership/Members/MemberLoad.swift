import MailValues
package import ReplicatedFacts

/// A member's own report of its queue, disk and configuration.
package struct MemberLoad: Fact {
    package var queuedMessages: UInt64 = 0
    package var queuedOctets: UInt64 = 0
    /// Messages that the filter kept back. They are not part of `queuedMessages`.
    package var quarantinedMessages: UInt64 = 0
    /// Copies held for others.
    package var copies: UInt64 = 0
    package var freeOctets: UInt64 = 0
    /// Messages accepted in the last minute.
    package var acceptedPerMinute: UInt64 = 0
    /// The newest version of the wire that it speaks, and the version of what it stores.
    package var wireVersion: UInt64 = 0
    package var storeVersion: UInt64 = 0
    /// The program's version, for people.
    package var release = ""
    /// The first eight octets of the digest of its configuration: equal or not is all that anybody asks.
    package var configuration: UInt64 = 0
    /// Digests of the sections of its configuration; empty: a member of version 0.1.0.
    package var sections: [UInt32] = []
    /// Digests of the sections that share one digest in `sections`. Empty before version 0.3.0.
    package var namedSections: [String: UInt32] = [:]
    /// The number of the newest admitted set that it has stored (the confirmation that shares wait for).
    package var admittedSet: UInt64 = 0
    /// Whether it takes mail.
    package var isReady = false
    /// Whether it gives its queue away.
    package var isLeaving = false
    /// Whether its store takes no writes.
    package var isSick = false
    /// Whether it delivers nothing: its store is older than what others saw of it.
    package var isQuarantined = false
    /// Whether it refuses new mail because its disk is full.
    package var isDiskFull = false
    /// Whether it defers all mail because a check that its filter requires is down.
    package var isFilterDown = false

    package static let releaseOctetsLongest = 64
    package static let sectionsMost = 48
    /// Names and digests together.
    package static let namedSectionOctetsMost = 224
    /// Messages are never believed to be more: sums over all members must stay sums.
    package static let messagesHighest = UInt64(1) << 50

    package static let description = FactDescription(
        kind: FactKind(rawValue: 9), name: "load", isUrgent: false, lifetimeLongest: .seconds(120),
        bounds: FactBounds(keys: 1, octets: 1024, subjectOctets: 0, valueOctets: 512))

    package init() {}

    /// A node speaks of itself only, so the subject is in the origin.
    package struct Myself: Hashable, Sendable {
        package init() {}
    }

    package static func octets(of subject: Myself) -> [UInt8] { [] }
    package static func subject(_ octets: [UInt8]) -> Myself? { octets.isEmpty ? Myself() : nil }

    package var octets: [UInt8] {
        var writer = FieldWriter()
        let numbers = [
            queuedMessages, queuedOctets, copies, freeOctets, acceptedPerMinute, wireVersion, storeVersion,
            configuration, admittedSet, isReady ? 1 : 0,
        ]
        for (index, number) in numbers.enumerated() { writer.number(UInt8(index + 1), number) }
        writer.bytes(11, release.utf8.prefix(Self.releaseOctetsLongest))
        writer.number(12, isLeaving ? 1 : 0)
        writer.number(13, isSick ? 1 : 0)
        writer.number(14, isQuarantined ? 1 : 0)
        writer.bytes(15, sections.prefix(Self.sectionsMost).flatMap(\.bigEndianOctets))
        writer.number(16, isDiskFull ? 1 : 0)
        writer.number(17, quarantinedMessages)
        writer.number(24, isFilterDown ? 1 : 0)
        var room = Self.namedSectionOctetsMost
        for (name, digest) in namedSections.sorted(by: { $0.key < $1.key }) {
            let element = digest.bigEndianOctets + name.utf8
            room -= element.count + 3
            if room >= 0 { writer.element(25, element) }
        }
        return writer.octets
    }

    package init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets), fields.octets(11).count <= Self.releaseOctetsLongest,
            let text = String(validating: fields.octets(11), as: UTF8.self)
        else { return nil }
        for element in fields.list(25) {
            guard let digest = Self.sections(element.prefix(4)).first else { return nil }
            let name = String(decoding: element.dropFirst(4), as: UTF8.self)
            namedSections[name.printable(limit: Self.namedSectionOctetsMost)] = digest
        }
        let messages = { (field: UInt8) in min(fields[field], Self.messagesHighest) }
        (queuedMessages, acceptedPerMinute, quarantinedMessages) = (messages(1), messages(5), messages(17))
        (queuedOctets, copies, freeOctets) = (fields[2], fields[3], fields[4])
        (wireVersion, storeVersion, configuration) = (fields[6], fields[7], fields[8])
        (admittedSet, isReady, release) = (fields[9], fields[10] != 0, text)
        (isLeaving, isSick, isQuarantined) = (fields[12] != 0, fields[13] != 0, fields[14] != 0)
        sections = Self.sections(fields.octets(15)[...])
        (isDiskFull, isFilterDown) = (fields[16] != 0, fields[24] != 0)
    }

    private static func sections(_ octets: ArraySlice<UInt8>) -> [UInt32] {
        stride(from: octets.startIndex, to: octets.endIndex - 3, by: 4).prefix(sectionsMost).map { start in
            UInt32(bigEndian: octets[start..<start + 4])
        }
    }

    /// What people compare. Among members of which one does not know sections yet, only the older digest says something.
    package func digest(withSections isKnownToAll: Bool) -> UInt64 {
        guard isKnownToAll, !sections.isEmpty else { return configuration }
        return sections.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
    }

    // MARK: News

    /// What is measured may differ by this part of itself, and others know it well enough.
    private static let part: UInt64 = 8

    /// Whether others should hear this where they heard `said` before. What is decided by it (who takes mail, who has confirmed
    /// which set) is news however little it changed; what only grows and shrinks, if it did so by an eighth.
    package func isNews(after said: MemberLoad) -> Bool {
        var measured = self
        (measured.queuedMessages, measured.queuedOctets) = (said.queuedMessages, said.queuedOctets)
        (measured.copies, measured.freeOctets) = (said.copies, said.freeOctets)
        measured.acceptedPerMinute = said.acceptedPerMinute
        measured.quarantinedMessages = said.quarantinedMessages
        guard measured == said else { return true }
        let pairs = [
            (queuedMessages, said.queuedMessages), (queuedOctets, said.queuedOctets), (copies, said.copies),
            (freeOctets, said.freeOctets), (acceptedPerMinute, said.acceptedPerMinute),
            (quarantinedMessages, said.quarantinedMessages),
        ]
        return pairs.contains { now, before in
            max(now, before) - min(now, before) > max(now, before) / Self.part
        }
    }
}
