package import MailValues

/// Counts the messages of the whole cluster by their fingerprints, and recognises campaigns.
///
/// Only a doubtful message starts a count. Good messages with the same fingerprint then count against the campaign.
package struct CampaignCounts: Sendable {
    package struct Tally: Sendable, Equatable {
        /// For similar texts, that of the first message.
        package let fingerprint: Fingerprint
        package let first: Timestamp
        package var messages = 0
        package var spam = 0
        package var traps = 0
        /// Of the spam. At most `sourcesLeast` are kept.
        package var sources: [UInt32] = []
        /// This node's messages that the other members have not been sent.
        fileprivate var unsent = 0
        /// Those of them that count against a campaign.
        fileprivate var unsentNonSpam = 0
    }

    /// A new count replaces the oldest.
    static let capacity = 16_384
    static let lifetime = Duration.seconds(3600)
    /// The mail of one service looks alike too, whatever its score is.
    static let sourcesLeast = 3
    static let trapsLeast = 3
    /// Good mail that is kept back lowers the spam that a burst needs by at most a fifth.
    static let nonSpamDivisor = 5

    /// The spam messages that make a campaign.
    package var spamLeast = 20
    /// Including this node.
    package var memberCount = 1

    private var tallies: [Tally?] = []
    private var nextSlot = 0
    private var slots: [Fingerprint: Int] = [:]
    /// For each band of a sketch and each of its values: the slot that had it last.
    private var bands: [UInt16] = []
    private var unsentSlots: Set<Int> = []

    package init() {}

    package enum Outcome: Sendable, Equatable {
        /// The message is good, and like no doubtful one.
        case ignored
        /// The time of the first message with one of its fingerprints.
        ///
        /// `isUrgent`: another member may need this node's unsent messages to decide about a campaign.
        case counted(since: Timestamp, isUrgent: Bool = false)
        case campaign(Tally)
    }

    /// - Parameter isOwn: this node has received the message. Only then can it complete a campaign.
    package mutating func add(_ sighting: Sighting, isOwn: Bool, now: Timestamp) -> Outcome {
        var counted: [Int] = []
        for fingerprint in sighting.fingerprints {
            let known = slot(of: fingerprint, now: now)
            guard known != nil || sighting.rating != .good else { continue }
            let slot = known ?? start(fingerprint, now: now)
            // A message with the same attachment twice is one message.
            if !counted.contains(slot) { counted.append(slot) }
        }
        for slot in counted {
            tallies[slot]?.add(sighting)
            guard isOwn else { continue }
            unsentSlots.insert(slot)
            tallies[slot]?.unsent += 1
            if sighting.rating == .good || sighting.rating == .doubtful {
                tallies[slot]?.unsentNonSpam += 1
            }
        }
        let all = counted.compactMap { tallies[$0] }
        guard let since = all.map(\.first).min() else { return .ignored }
        guard isOwn, sighting.rating != .good, let tally = all.first(where: isCampaign) else {
            return .counted(since: since, isUrgent: all.contains(where: isUrgent))
        }
        // One campaign is reported under one fingerprint.
        for slot in counted { remove(slot) }
        return .campaign(tally)
    }

    /// Call it when all of this node's sightings are sent to the other members.
    package mutating func markSent() {
        for slot in exchange(&unsentSlots, with: []) {
            tallies[slot]?.unsent = 0
            tallies[slot]?.unsentNonSpam = 0
        }
    }

    private func isCampaign(_ tally: Tally) -> Bool {
        tally.traps >= Self.trapsLeast || spamMissing(tally) <= 0
    }

    /// The fewest further spam messages that can make it a campaign.
    private func spamMissing(_ tally: Tally) -> Int {
        max(spamLeast - tally.spam, tally.messages - 2 * tally.spam, Self.sourcesLeast - tally.sources.count)
    }

    /// Once spam repeats, each member keeps back less than its share of what is missing for a campaign.
    private func isUrgent(_ tally: Tally) -> Bool {
        guard tally.unsent > 0, tally.traps > 0 || tally.spam > 1 else { return false }
        // Other members ignore good mail with this fingerprint until they get a first sighting.
        if tally.traps > 0 || tally.unsent == tally.messages { return true }
        let missing = spamMissing(tally)
        // A burst of spam can reach another member before this node's good mail does.
        // `harmless` is the number of further good messages that do not raise the spam needed.
        let harmless = max(spamLeast, tally.spam) - (tally.messages - tally.spam)
        return tally.unsent * memberCount >= missing
            || tally.unsentNonSpam * memberCount > max(harmless, missing / Self.nonSpamDivisor)
    }

    private mutating func slot(of fingerprint: Fingerprint, now: Timestamp) -> Int? {
        guard !tallies.isEmpty else { return nil }
        let sketch = TextSketch(fingerprint)
        let found =
            sketch.flatMap { sketch in
                Self.places(of: sketch).lazy.map { [bands] in Int(bands[$0]) }.first { slot in
                    tallies[slot].flatMap { TextSketch($0.fingerprint) }?.isSimilar(to: sketch) == true
                }
            } ?? slots[fingerprint]
        guard let found, let tally = tallies[found] else { return nil }
        guard abs((now - tally.first).wholeMilliseconds) >= Self.lifetime.wholeMilliseconds else {
            return found
        }
        remove(found)
        return nil
    }

    private mutating func start(_ fingerprint: Fingerprint, now: Timestamp) -> Int {
        if tallies.isEmpty {
            tallies = Array(repeating: nil, count: Self.capacity)
            bands = Array(repeating: 0, count: TextSketch.bandCount << 16)
        }
        let slot = nextSlot
        nextSlot = (slot + 1) % Self.capacity
        remove(slot)
        tallies[slot] = Tally(fingerprint: fingerprint, first: now)
        slots[fingerprint] = slot
        for place in TextSketch(fingerprint).map(Self.places) ?? [] { bands[place] = UInt16(slot) }
        return slot
    }

    private mutating func remove(_ slot: Int) {
        if let tally = tallies[slot].take() { slots[tally.fingerprint] = nil }
    }

    private static func places(of sketch: TextSketch) -> [Int] {
        (0..<TextSketch.bandCount).map { $0 << 16 | Int(sketch.band($0)) }
    }
}

extension CampaignCounts.Tally {
    fileprivate mutating func add(_ sighting: Sighting) {
        messages += 1
        guard sighting.rating == .spam || sighting.rating == .trap else { return }
        spam += 1
        if sighting.rating == .trap { traps += 1 }
        if sources.count < CampaignCounts.sourcesLeast, !sources.contains(sighting.source) {
            sources.append(sighting.source)
        }
    }
}
