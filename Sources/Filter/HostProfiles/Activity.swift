/// What one sender did in some span of time. Members send it to each other in `SenderCounts`.
package struct Activity: Sendable, Equatable, Codable {
    /// Different values that a set keeps.
    package static let distinctMost = 64
    private static let countHighest = 1 << 40

    package var messages = 0
    package var recipients = 0
    /// Those in our own domains. Version 0.2.0 does not send it.
    package var ownRecipients: Int?
    /// Those outside that the author has not written to recently.
    package var newRecipients = 0
    /// Those outside, of mail that says that it is a newsletter or comes from a list.
    package var bulkRecipients = 0
    /// Refused here, or by their own server, because they do not exist.
    package var unknownRecipients = 0
    /// Messages with a `SpamGrade`.
    package var spam = 0
    /// Messages that the filter did not pass on.
    package var stopped = 0
    package var viruses = 0
    package var traps = 0
    /// Hashes, by `hash(_:)`.
    package var helloNames = DistinctHashes()
    package var senderDomains = DistinctHashes()
    package var networks = DistinctHashes()
    /// ISO 3166 codes.
    package var countries: Set<String> = []

    package init() {}

    /// Mail to our own recipients is no volume.
    package var outsideRecipients: Int {
        max(recipients, 0) - min(max(ownRecipients ?? 0, 0), max(recipients, 0))
    }

    // Not generic: another module would call a generic function without specialising it.
    package static func hash(_ text: String) -> UInt32 { hash(octets: text.utf8) }
    package static func hash(_ octets: [UInt8]) -> UInt32 { hash(octets: octets) }

    private static func hash(octets: some Sequence<UInt8>) -> UInt32 {
        octets.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    /// Any values are safe to add, also those of another member.
    package mutating func add(_ other: Activity) {
        func add(_ amount: Int, to count: inout Int) {
            count = min(count + min(max(amount, 0), Self.countHighest), Self.countHighest)
        }
        add(other.messages, to: &messages)
        add(other.recipients, to: &recipients)
        if let more = other.ownRecipients {
            var own = ownRecipients ?? 0
            add(more, to: &own)
            ownRecipients = own
        }
        add(other.newRecipients, to: &newRecipients)
        add(other.bulkRecipients, to: &bulkRecipients)
        add(other.unknownRecipients, to: &unknownRecipients)
        add(other.spam, to: &spam)
        add(other.stopped, to: &stopped)
        add(other.viruses, to: &viruses)
        add(other.traps, to: &traps)
        helloNames.add(other.helloNames)
        senderDomains.add(other.senderDomains)
        networks.add(other.networks)
        guard !other.countries.isEmpty, other.countries.allSatisfy({ $0.utf8.count == 2 }) else { return }
        for country in other.countries where countries.count < Self.distinctMost { countries.insert(country) }
    }
}
