package import MailValues
import Synchronization

/// Content that is too large for a fact. Each member publishes an *offer* that describes its version, and a member
/// that wants that version copies it in pieces.
///
/// The owner defines the offer, chooses among the offers, and verifies the copy against a digest.
package final class SharedFile: Sendable {
    /// The size of every answer to a read but the last.
    package static let pieceOctets = 256 << 10

    private let key: [UInt8]
    private let table: SharedTable
    private let lifetime: Duration
    private let cluster: any ClusterAccess
    private let offeredAt = Mutex(Timestamp(seconds: 0))

    package init(_ name: String, in table: SharedTable, lifetime: Duration, cluster: any ClusterAccess) {
        (key, self.table, self.lifetime, self.cluster) = (Array(name.utf8), table, lifetime, cluster)
    }

    /// Of all members, this node too.
    package var offers: [SharedValue] { cluster.values(key: key, in: table) }

    /// Call it regularly: it publishes a changed offer, and renews an unchanged one before it expires.
    package func offer(_ octets: [UInt8], now: Timestamp) {
        offeredAt.withLock { offeredAt in
            guard octets != ownOffer || now - offeredAt > lifetime / 4 else { return }
            offeredAt = now
            cluster.publish(octets, key: key, in: table, lifetime: lifetime)
        }
    }

    package func withdraw() {
        if ownOffer != nil { cluster.publish([], key: key, in: table, lifetime: .zero) }
    }

    private var ownOffer: [UInt8]? { offers.first { $0.origin == cluster.ownMember.id }?.octets }

    /// Reads pieces by their offset until the file ends or exceeds `octetsMost`. Returns the size of all pieces.
    @discardableResult
    package static func copy(
        octetsMost: Int, read: (Int) async throws -> [UInt8], write: ([UInt8]) async throws -> Void
    ) async throws -> Int {
        var size = 0
        while size <= octetsMost {
            try Task.checkCancellation()
            let piece = try await read(size)
            try await write(piece)
            size += piece.count
            if piece.count < pieceOctets { break }
        }
        return size
    }
}
