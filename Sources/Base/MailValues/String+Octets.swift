extension String {
    /// A loop over `utf8` takes several times as long as one over this buffer.
    @inlinable
    package func withOctets<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        var text = self
        return text.withUTF8(body)
    }

    /// Joins two texts with one allocation. The separator must be ASCII.
    package init(_ first: String, joinedBy separator: Unicode.Scalar, _ second: String) {
        self.init(atMost: first.utf8.count + 1 + second.utf8.count) { writer in
            writer.put(text: first)
            writer.put(UInt8(ascii: separator))
            writer.put(text: second)
        }
    }
}
