/// What became of some outgoing recipients. Sums cannot overflow, whatever another member has sent.
package struct Counts: Sendable, Equatable {
    /// The numbers are on the wire and on disk.
    package enum Kind: Int, Sendable, CaseIterable {
        case sent, deferred, bounced
        /// Another host has accepted the message, and has sent a bounce afterwards.
        case bouncedLater
        case complaints
        /// The bounces of both kinds that are for addresses or domains that do not exist.
        case invalid
        /// The sum of the times to delivery.
        case milliseconds

        /// Each event counts for exactly one of these.
        package static let results: [Kind] = [.sent, .deferred, .bounced, .bouncedLater, .complaints]
    }

    /// The upper ends of the classes for the time to delivery. A last class has the rest.
    package static let delayBoundsSeconds = [1, 5, 15, 60, 300, 1800, 14_400, 86_400]

    private static let firstDelay = Kind.allCases.count
    private static let highest = 1 << 56

    private var values = SIMD16<Int>()

    package init() {}

    package init(_ kind: Kind, _ count: Int) { self[kind] = count }

    package init(sent count: Int, afterMilliseconds delay: Int) {
        let delay = min(max(delay, 0), 1 << 32)
        self.init(.sent, min(count, 1 << 20))
        self[.milliseconds] = self[.sent] * delay
        values[Self.firstDelay + Self.delayBoundsSeconds.count { delay > $0 * 1000 }] = self[.sent]
    }

    package subscript(kind: Kind) -> Int {
        get { values[kind.rawValue] }
        set { values[kind.rawValue] = min(max(newValue, 0), Self.highest) }
    }

    /// The recipients in each class of the time to delivery.
    package var delays: [Int] { (Self.firstDelay..<values.scalarCount).map { values[$0] } }

    /// Grows with each event that is counted.
    package var progress: Int { Kind.results.reduce(0) { $0 + self[$1] } }

    package mutating func add(_ other: Counts) { combine(with: other) { min($0 + $1, Self.highest) } }

    package mutating func subtract(_ other: Counts) { combine(with: other) { max($0 - $1, 0) } }

    mutating func raise(to other: Counts) { combine(with: other, max) }

    private mutating func combine(with other: Counts, _ operation: (Int, Int) -> Int) {
        for index in 0..<values.scalarCount { values[index] = operation(values[index], other.values[index]) }
    }

    /// Most counts are zero, so a set of bits names the others.
    func write(to writer: inout FigureWriter) {
        let present = (0..<values.scalarCount).filter { values[$0] != 0 }
        writer.put(present.reduce(0) { $0 | 1 << $1 })
        for index in present { writer.put(values[index]) }
    }

    init?(from reader: inout FigureReader) {
        guard let present = reader.number() else { return nil }
        for index in 0..<values.scalarCount where present >> index & 1 == 1 {
            guard let value = reader.number() else { return nil }
            values[index] = min(value, Self.highest)
        }
    }
}

extension Counts: Codable {
    package init(from decoder: any Decoder) throws {
        for (index, value) in zip(values.indices, try [Int](from: decoder)) {
            values[index] = min(max(value, 0), Self.highest)
        }
    }

    package func encode(to encoder: any Encoder) throws {
        try values.indices.map { values[$0] }.encode(to: encoder)
    }
}
