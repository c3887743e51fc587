/// A message as the client sent it, in pieces. A large message is never in memory as a whole.
package struct MessageOctets: Sendable {
    package let pieceCount: Int
    /// One of the pieces `0..<pieceCount`. It may read the disk. Nil if the piece cannot be read.
    package let piece: @Sendable (Int) -> [UInt8]?

    package init(pieceCount: Int, piece: @escaping @Sendable (Int) -> [UInt8]?) {
        self.pieceCount = pieceCount
        self.piece = piece
    }

    package init(_ octets: [UInt8]) { self.init(pieceCount: 1) { _ in octets } }
}
