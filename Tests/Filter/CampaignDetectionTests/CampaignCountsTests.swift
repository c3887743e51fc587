import MailValues
import Testing

@testable import CampaignDetection

@Suite("Counting messages that look alike")
struct CampaignCountsTests {
    private static let start = Timestamp(seconds: 1000)

    private static func text(_ first: Int) -> Fingerprint {
        TextSketch(wordHashes: (first..<first + 100).map { UInt32($0) })!.fingerprint
    }

    private static func file(_ number: Int) -> Fingerprint {
        Fingerprint(.file, digest: (0..<32).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) })!
    }

    private func add(
        _ fingerprints: [Fingerprint], _ rating: Sighting.Rating, to counts: inout CampaignCounts,
        source: Int = 0, isOwn: Bool = true, after seconds: Int = 0
    ) -> CampaignCounts.Outcome {
        counts.add(
            Sighting(fingerprints, rating, source: "\(source)"), isOwn: isOwn,
            now: Self.start + .seconds(seconds))
    }

    @Test("a member sends at once at a trap, for new repeated spam, and at its share of the missing spam")
    func urgency() {
        var counts = CampaignCounts()
        counts.memberCount = 3
        let urgent = (1...19).filter { number in
            guard add([Self.file(1)], .spam, to: &counts, source: number).isUrgent else { return false }
            counts.markSent()
            return true
        }
        #expect(urgent == [2, 7, 11, 14, 16, 17, 18, 19])
        #expect(!add([Self.file(1)], .good, to: &counts, isOwn: false).isUrgent)
        #expect(add([Self.file(1)], .good, to: &counts).isUrgent)
        #expect(add([Self.file(2)], .trap, to: &counts).isUrgent)
    }

    @Test(
        "a member keeps back only as much good mail as cannot change the result of a burst elsewhere, or its share of a fifth",
        arguments: [(0, 5), (12, 2), (20, 1), (142, 10)])
    func goodMailKeptBack(known: Int, keptBack: Int) {
        var counts = CampaignCounts()
        counts.memberCount = 3
        for number in 0..<2 + known {
            _ = add([Self.file(1)], number < 2 ? .spam : .good, to: &counts, isOwn: false)
        }
        #expect((0..<99).first { _ in add([Self.file(1)], .good, to: &counts).isUrgent } == keptBack)
    }

    @Test(
        "without delays on the links, members recognise a campaign at the same message as a single node",
        arguments: [2, 3, 8, 32])
    func sameAsOneNode(memberCount: Int) {
        var random = SplitMix(seed: UInt64(memberCount))
        var (single, member) = (CampaignCounts(), CampaignCounts())
        member.memberCount = memberCount
        var members = Array(repeating: member, count: memberCount)
        var unsent = Array(repeating: [Sighting](), count: memberCount)
        func send(from sender: Int) {
            members[sender].markSent()
            var urgent: Set<Int> = []
            for sighting in exchange(&unsent[sender], with: []) {
                for other in members.indices where other != sender {
                    if members[other].add(sighting, isOwn: false, now: Self.start).isUrgent {
                        urgent.insert(other)
                    }
                }
            }
            urgent.sorted().forEach(send)
        }
        for file in 0..<40 {
            let goodShare = Double.random(in: 0..<0.6, using: &random)
            for number in 0..<100 {
                let isGood = number > 1 && Double.random(in: 0..<1, using: &random) < goodShare
                let source = "\(Int.random(in: 0..<4, using: &random))"
                let sighting = Sighting([Self.file(file)], isGood ? .good : .spam, source: source)
                // A count begins with two spam messages on one member.
                let own = number > 1 ? Int.random(in: members.indices, using: &random) : 0
                let outcome = members[own].add(sighting, isOwn: true, now: Self.start)
                let expected = single.add(sighting, isOwn: true, now: Self.start)
                #expect(
                    outcome.tally?.messages == expected.tally?.messages, "file \(file), message \(number)")
                if outcome != .ignored { unsent[own].append(sighting) }
                if outcome.isUrgent { send(from: own) }
                if expected.tally != nil || outcome.tally != nil { break }
            }
        }
    }

    @Test(
        "a campaign needs 20 spam messages, half of all, from 3 senders; or 3 at traps",
        arguments: [
            ([(20, .spam)], 3, 20),
            ([(19, .spam)], 3, nil),
            ([(100, .spam)], 2, nil),
            ([(100, .doubtful)], 3, nil),
            ([(100, .good), (20, .spam)], 3, 120),
            ([(1, .doubtful), (29, .good), (30, .spam)], 3, 60),
            ([(2, .trap), (5, .spam)], 3, nil),
            ([(3, .trap)], 1, 3),
        ] as [([(Int, Sighting.Rating)], Int, Int?)])
    func thresholds(runs: [(Int, Sighting.Rating)], senders: Int, recognisedAt: Int?) {
        var counts = CampaignCounts()
        let ratings = runs.flatMap { Array(repeating: $0.1, count: $0.0) }
        let found = ratings.indices.first { number in
            add([Self.text(number % 4)], ratings[number], to: &counts, source: number % senders).tally != nil
        }
        #expect(found.map { $0 + 1 } == recognisedAt)
    }

    @Test("messages of other nodes count, but only an own one completes a campaign, and only once")
    func own() {
        var counts = CampaignCounts()
        let both = [Self.text(0), Self.file(1)]
        for _ in 0..<3 { #expect(add(both, .trap, to: &counts, isOwn: false).tally == nil) }
        #expect(add(both, .good, to: &counts).tally == nil)
        let tally = add([Self.text(1), Self.file(1)], .doubtful, to: &counts).tally
        #expect(tally?.fingerprint == Self.text(0) && tally?.messages == 5)
        #expect(add(both, .good, to: &counts) == .ignored)
    }

    @Test("a message with the same attachment three times counts once")
    func repeated() {
        var counts = CampaignCounts()
        #expect(add(Array(repeating: Self.file(1), count: 3), .trap, to: &counts).tally == nil)
    }

    @Test("a count ends after an hour")
    func lifetime() {
        var counts = CampaignCounts()
        _ = add([Self.text(0)], .spam, to: &counts)
        #expect(add([Self.text(1000)], .good, to: &counts) == .ignored)
        #expect(add([Self.text(1)], .good, to: &counts, after: 3599) == .counted(since: Self.start))
        #expect(add([Self.text(1)], .good, to: &counts, after: 3600) == .ignored)
    }

    @Test("if the table is full, a new count replaces the oldest")
    func capacity() {
        var counts = CampaignCounts()
        for number in 0...CampaignCounts.capacity { _ = add([Self.file(number)], .spam, to: &counts) }
        #expect(add([Self.file(0)], .good, to: &counts) == .ignored)
        #expect(add([Self.file(1)], .good, to: &counts) != .ignored)
    }

    @Test("a member's sighting has at most 8 fingerprints, all of them approximate")
    func sightings() {
        let sighting = Sighting([Self.text(0), Self.file(1)], .trap, source: "a.test")
        #expect(Sighting(octets: sighting.octets) == sighting)
        #expect(Sighting(octets: Array(sighting.octets.prefix(20))) == nil)
        let body = Fingerprint(.body, digest: Self.file(0).digest)!
        let long = Sighting([body] + (0...Sighting.fingerprintsMost).map(Self.file), .spam, source: "")
        #expect(Sighting(octets: long.octets)?.fingerprints == (0..<8).map(Self.file))
    }
}

extension CampaignCounts.Outcome {
    fileprivate var isUrgent: Bool {
        if case .counted(_, let isUrgent) = self { isUrgent } else { false }
    }

    fileprivate var tally: CampaignCounts.Tally? {
        if case .campaign(let tally) = self { tally } else { nil }
    }
}
