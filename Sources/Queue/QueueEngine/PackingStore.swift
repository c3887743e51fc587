/// A store that compresses content. Its readers get the original octets; only copies travel packed.
package protocol PackingStore: Sendable {
    /// Sets `NewMessage.packed`, on the caller's thread. A commit does this itself, unless it is done.
    func packing(_ changes: [QueueChange]) -> [QueueChange]
    /// Nil unless the message is stored packed. Reads on the caller's thread.
    func packedContent(of envelope: Envelope) throws(StoreError) -> [UInt8]?
    func unpack(_ packed: [UInt8]) throws(StoreError) -> [UInt8]
}

extension CopyStore {
    package var packer: (any PackingStore)? { nil }
}
