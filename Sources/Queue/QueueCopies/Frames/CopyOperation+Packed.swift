import QueueEngine

extension CopyOperation {
    /// † A packed `put` has a kind of its own on the wire. Version 0.3.0 refuses that, but would skip a new field, and
    /// deliver the compressed octets.
    struct WireKind: RawRepresentable {
        private static let packedPut: UInt64 = 6

        var kind: Kind
        var isPacked: Bool
        var rawValue: UInt64 { isPacked ? Self.packedPut : kind.rawValue }

        init(_ operation: CopyOperation) { (kind, isPacked) = (operation.kind, operation.isPacked) }

        init?(rawValue: UInt64) {
            guard let kind = rawValue == Self.packedPut ? .put : Kind(rawValue: rawValue) else { return nil }
            (self.kind, isPacked) = (kind, rawValue == Self.packedPut)
        }
    }

    /// `content` as the plain octets and the packed ones that follow them.
    var contentParts: (plain: [UInt8], packed: [UInt8]) {
        guard isPacked else { return (content, []) }
        let packed = HistoryPrefix.split(content).content
        return (Array(content[..<(content.count - packed.count)]), packed)
    }
}

extension CopyingStore {
    /// The operation in a form that the link's holder can store.
    func readable(_ operation: CopyOperation, on index: Int) throws(StoreError) -> CopyOperation {
        guard operation.isPacked, !link(index, { $0.takesPacked }), let packer = context.store.packer else {
            return operation
        }
        var (result, parts) = (operation, operation.contentParts)
        parts.plain += try packer.unpack(parts.packed)
        (result.content, result.isPacked) = (parts.plain, false)
        return result
    }
}
