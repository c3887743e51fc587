extension [UInt8] {
    /// `fill` writes the octets, and returns their number.
    ///
    /// For arrays that are usually short. `init(unsafeUninitializedCapacity:)` looks up a type each time, which costs more.
    @inlinable
    package init(atMost capacity: Int, fill: (UnsafeMutableBufferPointer<UInt8>) -> Int) {
        self = withUnsafeTemporaryAllocation(of: UInt8.self, capacity: capacity) {
            Array(UnsafeBufferPointer(rebasing: $0[..<fill($0)]))
        }
    }
}
