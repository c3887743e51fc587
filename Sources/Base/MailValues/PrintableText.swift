extension StringProtocol {
    /// Untrusted text made safe for headers, logs and reports: printable ASCII, at most `limit` octets;
    /// everything else is `?`.
    @inlinable
    package func printable(limit: Int) -> String {
        utf8.withContiguousStorageIfAvailable { printableText($0, limit: limit) }
            ?? String(self).withOctets { printableText($0, limit: limit) }
    }
}

@usableFromInline
func printableText(_ octets: UnsafeBufferPointer<UInt8>, limit: Int) -> String {
    let count = min(octets.count, limit)
    return String(unsafeUninitializedCapacity: count) { text in
        for index in 0..<count { text[index] = (0x20..<0x7F).contains(octets[index]) ? octets[index] : 0x3F }
        return count
    }
}
