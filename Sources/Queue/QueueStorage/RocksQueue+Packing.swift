import MailValues
package import QueueEngine
import StoreFiles

extension RocksQueue: PackingStore {
    /// The rest of a commit stays plain, so that a message with many splits does not stall its event loop.
    static let packedOctetsPerCommit = 1 << 20

    package var packer: (any PackingStore)? { options.packsContent ? self : nil }

    package func packing(_ changes: [QueueChange]) -> [QueueChange] {
        guard options.packsContent else { return changes }
        var (changes, octets) = (changes, 0)
        for index in changes.indices {
            guard case .accept(var message) = changes[index], message.packed == nil,
                Self.mayBePacked(message.envelope)
            else { continue }
            octets += message.envelope.sizeOctets
            message.packed =
                octets > Self.packedOctetsPerCommit ? [] : PackedContent.pack(message.content) ?? []
            changes[index] = .accept(message)
        }
        return changes
    }

    package func packedContent(of envelope: Envelope) throws(StoreError) -> [UInt8]? {
        guard Self.mayBePacked(envelope) else { return nil }
        let packed = try reading(envelope.id) { database throws(DatabaseError) in
            try database.get(.content, Key.numbered(envelope.id, 0)) { stored -> [UInt8] in
                guard let piece = FirstPiece(stored), piece.plain.isEmpty else { return [] }
                return [UInt8](piece.packed)
            }
        }
        return packed == [] ? nil : packed
    }

    package func unpack(_ packed: [UInt8]) throws(StoreError) -> [UInt8] {
        guard let content = packed.withUnsafeBytes(PackedContent.unpack) else {
            throw .damaged(detail: "the content cannot be decompressed")
        }
        return content
    }

    private static func mayBePacked(_ envelope: borrowing Envelope) -> Bool {
        envelope.chunkCount == 0 && PackedContent.sizes.contains(envelope.sizeOctets)
    }
}
