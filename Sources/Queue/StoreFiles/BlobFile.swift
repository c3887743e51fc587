/// A RocksDB blob file, which stores large values as consecutive records.
///
/// A header, records, and a footer that is written last. A record is: lengths of key and value, an expiration
/// that we do not use, a checksum over these, a checksum over key and value; then both.
package enum BlobFile {
    package static let headerOctets = 30
    package static let footerOctets = 32
    package static let recordHeaderOctets = 32
    private static let magic: UInt32 = 0x0024_8F37

    package struct RecordHead {
        package var keyOctets: Int
        package var valueOctets: Int
        var checksum: UInt32
        package var bodyOctets: Int { keyOctets + valueOctets }

        /// nil: the lengths are not what was written.
        package init?(_ octets: UnsafeRawBufferPointer) {
            var reader = OctetReader(octets)
            guard octets.count >= recordHeaderOctets, let key = reader.fixed64(),
                let value = reader.fixed64(), reader.fixed64() != nil, let own = reader.fixed32(),
                let body = reader.fixed32(),
                CRC32C.masked(of: UnsafeRawBufferPointer(rebasing: octets[..<24])) == own,
                // No record of ours comes near it; and the sum of two cannot overflow.
                key < 1 << 32, value < 1 << 40
            else { return nil }
            keyOctets = Int(key)
            valueOctets = Int(value)
            checksum = body
        }

        package func fits(_ body: UnsafeRawBufferPointer) -> Bool { CRC32C.masked(of: body) == checksum }
    }

    /// The format that a header names, if this reader does not know it. A number above 255 is damage.
    package static func unknownFormat(header: UnsafeRawBufferPointer) -> UInt32? {
        var reader = OctetReader(header)
        guard reader.fixed32() == magic, let format = reader.fixed32(), (2...255).contains(format) else {
            return nil
        }
        return format
    }

    /// What is wrong with the two ends; nil: nothing.
    package static func complaint(
        header: UnsafeRawBufferPointer, footer: UnsafeRawBufferPointer, of file: Manifest.Blob
    ) -> String? {
        var reader = OctetReader(header)
        guard reader.fixed32() == magic, reader.fixed32() == 1, reader.fixed32() == file.family,
            reader.octet() == 0, reader.octet() == 0, header.count == headerOctets,
            // No value of ours expires.
            header.suffix(16).allSatisfy({ $0 == 0 })
        else { return "its header is damaged" }
        reader = OctetReader(footer)
        guard footer.count == footerOctets, reader.fixed32() == magic, let count = reader.fixed64(),
            CRC32C.masked(of: UnsafeRawBufferPointer(rebasing: footer[..<28]))
                == UInt32(littleEndian: footer.loadUnaligned(fromByteOffset: 28, as: UInt32.self))
        else { return "its footer is damaged" }
        guard count == file.count else { return "it counts \(count) records, the manifest \(file.count)" }
        return nil
    }
}
