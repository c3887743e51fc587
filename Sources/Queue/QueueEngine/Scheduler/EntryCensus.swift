package import MailValues

/// The queue entries of one domain, by age.
package struct EntryCensus: Sendable, Equatable {
    package static let samplesMost = 5

    package private(set) var ages: [Int]
    package private(set) var held = 0
    /// Some of the messages that are not held, and some that are.
    package private(set) var samples: [QueueID] = []
    package private(set) var heldSamples: [QueueID] = []

    package init(ageCount: Int) { ages = Array(repeating: 0, count: ageCount) }

    mutating func add(_ id: QueueID, age: Int, isHeld: Bool) {
        ages[age] += 1
        if isHeld { held += 1 }
        if isHeld, heldSamples.count < Self.samplesMost { heldSamples.append(id) }
        if !isHeld, samples.count < Self.samplesMost { samples.append(id) }
    }

    package mutating func add(_ other: EntryCensus) {
        for index in ages.indices { ages[index] += other.ages[index] }
        held += other.held
        samples += other.samples.prefix(Self.samplesMost - samples.count)
        heldSamples += other.heldSamples.prefix(Self.samplesMost - heldSamples.count)
    }
}
