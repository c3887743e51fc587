/// A table file of RocksDB's, read without the library: block by block, so that one bad block hides no other.
///
/// Blocks of entries from the start on; then an index of them, properties, an index of these, and a footer.
package final class TableFile {
    package enum Fault: Error, Equatable, CustomStringConvertible {
        case damaged(String)
        /// It may be intact, but was written in a way that this reader does not know.
        case unsupported(String)

        package var description: String {
            switch self {
            case .damaged(let detail), .unsupported(let detail): detail
            }
        }
    }

    /// A block without a known end is not looked for beyond this.
    private static let blockOctetsLargest = 4 << 20
    private static let compressions = ["NoCompression", "LZ4", "ZSTD"].map { Array($0.utf8) }

    private let window: FileWindow
    package let footer: TableFooter

    package init(_ window: FileWindow) throws(Fault) {
        self.window = window
        let offset = window.count - TableFooter.octets
        guard let octets = try? window.octets(at: offset, count: TableFooter.octets) else {
            throw .damaged("it is shorter than its footer")
        }
        footer = try TableFooter(octets, at: offset)
        guard footer.checksumKind != TableFooter.crc32c else { return }
        // If a block has a CRC32C after all, the footer is wrong.
        guard (try? check(footer.metaIndex)) == nil else { throw .damaged("its footer is damaged") }
        throw .unsupported("its checksums are of kind \(footer.checksumKind), not CRC32C")
    }

    // MARK: What it says of itself

    /// Numbers and names, by name. Throws `unsupported` if they describe blocks that this reader cannot read.
    package func properties() throws(Fault) -> [String: [UInt8]] {
        var properties: [String: [UInt8]] = [:]
        let parsed = try block(handle(named: "rocksdb.properties"), "its properties").forEach { key, value in
            properties[String(decoding: key, as: UTF8.self)] = [UInt8](value)
        }
        guard parsed else { throw .damaged("its properties are damaged") }
        if let name = properties["rocksdb.compression"], !Self.compressions.contains(name) {
            throw .unsupported("it is compressed with \(String(decoding: name, as: UTF8.self))")
        }
        if let kind = properties["rocksdb.block.based.table.index.type"]?.first, kind != 0 {
            throw .unsupported("its index is of kind \(kind)")
        }
        return properties
    }

    /// The blocks of entries, in order. `eachKey` gets the key that separates each from the next.
    package func dataBlocks(eachKey: ([UInt8]) -> Void = { _ in }) throws(Fault) -> [TableBlock.Handle] {
        let index = if let index = footer.index { index } else { try handle(named: "rocksdb.index") }
        guard let handles = try block(index, "its index").handles(eachKey: eachKey) else {
            throw .damaged("its index is damaged")
        }
        return handles
    }

    /// Nil if the table has no Bloom filter that can be read. RocksDB never compresses one.
    func filter() -> [UInt8]? {
        let stored = try? stored(handle(named: "fullfilter.rocksdb.BuiltinBloomFilter"), "its filter")
        return stored.map { [UInt8]($0.dropLast(TableBlock.trailerOctets)) }
    }

    private func handle(named name: String) throws(Fault) -> TableBlock.Handle {
        var handle: TableBlock.Handle?
        let isWhole = try block(footer.metaIndex, "its list of properties").forEach { key, value in
            guard key.elementsEqual(name.utf8) else { return }
            var reader = OctetReader(value)
            handle = TableBlock.Handle(&reader)
        }
        guard isWhole, let handle else { throw .damaged("its list of properties is damaged") }
        return handle
    }

    // MARK: Blocks

    package func block(_ handle: TableBlock.Handle, _ what: String) throws(Fault) -> TableBlock {
        let stored = try stored(handle, what)
        guard let block = TableBlock(stored: stored) else { throw .damaged("\(what) does not parse") }
        return block
    }

    /// Reads a block and compares its checksum.
    package func check(_ handle: TableBlock.Handle) throws(Fault) { _ = try stored(handle, "the block") }

    private func stored(_ handle: TableBlock.Handle, _ what: String) throws(Fault) -> UnsafeRawBufferPointer {
        let octets: UnsafeRawBufferPointer?
        do throws(FileContent.Failure) {
            octets = try window.octets(at: handle.offset, count: handle.octets + TableBlock.trailerOctets)
        } catch {
            throw .damaged("\(what) at octet \(handle.offset) cannot be read: \(error)")
        }
        guard let octets else { throw .damaged("it ends before \(what) at octet \(handle.offset)") }
        guard TableBlock.isIntact(octets, addend: footer.addend(at: handle.offset)) else {
            throw .damaged("\(what) at octet \(handle.offset) is damaged")
        }
        return octets
    }

    /// The block that begins at `offset` and whose end nobody knows: it is where the checksum comes out
    /// right. Without the footer, only the blocks of format 5 are found.
    package static func blockFound(
        at offset: Int, in window: FileWindow, footer: TableFooter?
    ) -> TableBlock.Handle? {
        let limit = min(blockOctetsLargest, window.count - offset)
        guard limit > TableBlock.trailerOctets,
            let octets = try? window.octets(at: offset, count: limit)
        else { return nil }
        let addend = footer?.addend(at: offset) ?? 0
        var crc = CRC32C()
        for length in 0..<(limit - TableBlock.trailerOctets + 1) {
            crc.update(octets[length])
            let stored = octets.loadUnaligned(fromByteOffset: length + 1, as: UInt32.self)
            if crc.masked &+ addend == UInt32(littleEndian: stored) {
                return TableBlock.Handle(offset: offset, octets: length)
            }
        }
        return nil
    }
}
