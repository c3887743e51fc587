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

    @Test("a count is growing from its second spam message or its first trap, also for good mail")
    func growing() {
        var counts = CampaignCounts()
        let steps: [(Int, Sighting.Rating, Bool)] = [
            (1, .doubtful, false), (1, .spam, false), (1, .good, false), (1, .spam, true), (1, .good, true),
            (2, .trap, true),
        ]
        for (file, rating, isGrowing) in steps {
            #expect(
                add([Self.file(file)], rating, to: &counts)
                    == .counted(since: Self.start, isGrowing: isGrowing))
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
    fileprivate var tally: CampaignCounts.Tally? {
        if case .campaign(let tally) = self { tally } else { nil }
    }
}
