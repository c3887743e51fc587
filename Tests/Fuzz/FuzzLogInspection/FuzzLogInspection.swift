import MailValues

@testable import QueueStorage
@testable import StoreFiles

/// Any octets as a log, a manifest, a block of a table, a record of a blob file: a finding or none, and never
/// a step beyond the end.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = UnsafeRawBufferPointer(start: data, count: count)
    for checksAll in [false, true] {
        var inspection = LogInspection(.writeAhead, checksAll: checksAll)
        _ = inspection.next("a", octets)
        _ = inspection.next("b", octets)
    }
    var inspection = LogInspection(.manifest)
    _ = inspection.next("m", octets)
    _ = Manifest(octets)?.blobs
    _ = Manifest.Edit(octets)
    var entries = LogEntries()
    entries.read(octets)
    precondition(entries.unreadableOctets <= count, "no octet is unreadable twice")
    if var batch = BatchReader(octets) { while batch.next() != nil {} }
    if let block = TableBlock(stored: octets) {
        _ = block.handles { _ in }
        _ = block.forEach { key, value in _ = StoredEntry(internalKey: key, value: value) }
    }
    _ = try? TableFooter(octets, at: count)
    _ = Manifest.hasUnknownEdit(octets)
    _ = BlobFile.unknownFormat(header: octets)
    _ = LZ4Block.decoded(octets)
    precondition(PackedContent.unpack(octets)?.count ?? 0 <= PackedContent.sizes.upperBound)
    _ = (FirstPiece.mark + octets).withUnsafeBytes { FirstPiece($0)?.octets }
    let stored = Array(FirstPiece.stored(plain: [Array(octets)], packed: []).joined())
    precondition(stored.withUnsafeBytes { FirstPiece($0)?.octets } == Array(octets))
    _ = BlobFile.RecordHead(octets)
    let query = LedgerGrams.Query([("anna@example.org", ["to"])])
    var grams = LedgerGrams()
    _ = grams.line(octets, mayMatch: query)
    _ = LedgerIndex(octets, label: [], query: query)
    let filter: [UInt8] = octets.prefix(count / 64 * 64) + [255, 0, octets.last ?? 0, 0, 0]
    for each in [Array(octets), filter] {
        _ = PrefixFilter(each)?.mayContain(QueueID(high: UInt64(count) << 24, low: 0))
    }
    return 0
}
