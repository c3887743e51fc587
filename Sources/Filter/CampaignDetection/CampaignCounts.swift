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
    }

    /// A new count replaces the oldest.
    static let capacity = 16_384
    static let lifetime = Duration.seconds(3600)
    /// The mail of one service looks alike too, whatever its score is.
    static let sourcesLeast = 3
    static let trapsLeast = 3

    /// The spam messages that make a campaign.
    package var spamLeast = 20

    private var tallies: [Tally?] = []
    private var nextSlot = 0
    private var slots: [Fingerprint: Int] = [:]
    /// For each band of a sketch and each of its values: the slot that had it last.
    private var bands: [UInt16] = []

    package init() {}

    package enum Outcome: Sendable, Equatable {
        /// The message is good, and like no doubtful one.
        case ignored
        /// The time of the first message with one of its fingerprints.
        ///
        /// `isGrowing`: one of them was in repeated spam or at a trap, so a campaign may be beginning.
        case counted(since: Timestamp, isGrowing: Bool = false)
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
        for slot in counted { tallies[slot]?.add(sighting) }
        let all = counted.compactMap { tallies[$0] }
        guard let since = all.map(\.first).min() else { return .ignored }
        guard isOwn, sighting.rating != .good, let tally = all.first(where: isCampaign) else {
            return .counted(since: since, isGrowing: all.contains { $0.spam > 1 || $0.traps > 0 })
        }
        // One campaign is reported under one fingerprint.
        for slot in counted { remove(slot) }
        return .campaign(tally)
    }

    private func isCampaign(_ tally: Tally) -> Bool {
        tally.traps >= Self.trapsLeast
            || tally.spam >= spamLeast && 2 * tally.spam >= tally.messages
                && tally.sources.count >= Self.sourcesLeast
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
