extension String {
    /// A loop over `utf8` takes several times as long as one over this buffer.
    @inlinable
    package func withOctets<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        var text = self
        return text.withUTF8(body)
    }

    /// Joins two texts with one allocation. The separator must be ASCII.
    package init(_ first: String, joinedBy separator: Unicode.Scalar, _ second: String) {
        self.init(unsafeUninitializedCapacity: first.utf8.count + 1 + second.utf8.count) { room in
            let end = first.withOctets { room.initialize(fromContentsOf: $0) }
            room[end] = UInt8(ascii: separator)
            return second.withOctets { room[(end + 1)...].initialize(fromContentsOf: $0) }
        }
    }
}
