import MailValues

/// Records of the suppression list on their way between members. Each has its length in two octets before it.
package enum RecordBatch {
    package static func append(_ record: [UInt8], to batch: inout [UInt8]) {
        batch += UInt64(record.count).bigEndianOctets.suffix(2) + record
    }

    /// The last record may be incomplete.
    package static func records(in batch: ArraySlice<UInt8>) -> [[UInt8]] {
        var (rest, records) = (batch, [[UInt8]]())
        while rest.count > 2 {
            let count = Int(UInt64(bigEndian: rest.prefix(2)))
            records.append(Array(rest.dropFirst(2).prefix(count)))
            rest = rest.dropFirst(2 + count)
        }
        return records
    }
}
