/// Sheets with their keys, as members send them.
package enum SheetBatch {
    /// - Parameter sheet: in the form of `Sheet.octets`.
    package static func append(_ key: SheetKey, _ sheet: [UInt8], to batch: inout [UInt8]) {
        var writer = FigureWriter()
        for part in [key.octets, sheet] {
            writer.put(part.count)
            writer.octets += part
        }
        batch += writer.octets
    }

    /// Leaves out what it cannot read.
    package static func sheets(in batch: ArraySlice<UInt8>) -> [(key: SheetKey, sheet: Sheet)] {
        var (reader, found) = (FigureReader(rest: batch), [(key: SheetKey, sheet: Sheet)]())
        func part() -> ArraySlice<UInt8>? {
            guard let count = reader.number(), count <= reader.rest.count else { return nil }
            defer { reader.rest = reader.rest.dropFirst(count) }
            return reader.rest.prefix(count)
        }
        while let key = part(), let sheet = part() {
            if let key = SheetKey(octets: key), let sheet = Sheet(octets: sheet) {
                found.append((key, sheet))
            }
        }
        return found
    }
}
