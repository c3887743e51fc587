import FilterValues

/// A body in pieces, with some ranges replaced. Only the replacements are in memory.
struct SplicedBody: Sendable {
    private enum Segment: Sendable {
        case kept(piece: Int, Range<Int>)
        case new([UInt8])
    }

    private let original: MessageOctets
    private var pieces: [Range<Int>] = []
    /// The new body up to `position` in the original.
    private var segments: [Segment] = []
    private var position = 0
    private(set) var sizeOctets = 0

    init(_ original: MessageOctets) { self.original = original }

    var originalOctets: Int { pieces.last?.upperBound ?? 0 }
    var isChanged: Bool { !segments.isEmpty }

    var octets: MessageOctets {
        let all = segments + kept(position..<originalOctets)
        return MessageOctets(pieceCount: all.count) { read(all[$0]) }
    }

    mutating func notePiece(sizeOctets: Int) {
        pieces.append(originalOctets..<(originalOctets + sizeOctets))
        self.sizeOctets += sizeOctets
    }

    /// Octets of the original. Nil if a piece cannot be read.
    func read(_ range: Range<Int>) -> [UInt8]? {
        let octets = kept(range).flatMap { read($0) ?? [] }
        return octets.count == range.count ? octets : nil
    }

    /// Call it in the order of the ranges.
    mutating func replace(_ range: Range<Int>, with new: [UInt8]) {
        segments += kept(position..<range.lowerBound) + [.new(new)]
        position = range.upperBound
        sizeOctets += new.count - range.count
    }

    private func kept(_ range: Range<Int>) -> [Segment] {
        pieces.enumerated().filter { $1.overlaps(range) }.map { number, piece in
            let shared = range.clamped(to: piece)
            return .kept(
                piece: number, (shared.lowerBound - piece.lowerBound)..<(shared.upperBound - piece.lowerBound)
            )
        }
    }

    private func read(_ segment: Segment) -> [UInt8]? {
        switch segment {
        case .kept(let number, let range): original.piece(number).map { Array($0[range]) }
        case .new(let octets): octets
        }
    }
}
