import MailValues
import QueueEngine
import Testing

@testable import QueueStorage
@testable import StoreFiles

@Suite("Packed content")
struct PackingTests {
    private static func text(_ octets: Int = 79_000) -> [UInt8] {
        let rows = (0...octets / 30).map { "<tr><td class=\"item\">\($0)</td></tr>\r\n" }
        return Array(Array(rows.joined().utf8)[..<octets])
    }

    private static func accept(_ number: Int, _ content: [UInt8]) -> QueueChange {
        let pieces = [Array(content.prefix(3)), [], Array(content.dropFirst(3))]
        return .accept(NewMessage(envelope: Sample.envelope(number, size: content.count), content: pieces))
    }

    private static func upgraded(_ scratch: ScratchDirectory) throws -> RocksQueue {
        let queue = try RocksQueue.openSample(scratch)
        try queue.commitAndWait([try #require(queue.upgrade)]).get()
        queue.close()
        return try RocksQueue.openSample(scratch)
    }

    private static func stored(_ number: Int, in queue: RocksQueue) throws -> [UInt8] {
        try queue.reading { database throws(DatabaseError) in
            try database.get(.content, Key.numbered(Sample.id(number), 0)) { [UInt8]($0) } ?? []
        }
    }

    @Test("packed mail is whole after a restart, in a backup and after a repair")
    func readers() throws {
        let (scratch, backup, text) = (ScratchDirectory(), ScratchDirectory(), Self.text())
        let first = try Self.upgraded(scratch)
        #expect(first.statistics.format == 6)
        try first.commitAndWait([Self.accept(1, text)]).get()
        try first.backup(to: backup.store)
        first.close()
        func check(_ directory: ScratchDirectory) throws {
            let queue = try RocksQueue.openSample(directory)
            defer { queue.close() }
            #expect(try queue.contentPiece(Sample.id(1), number: 0) == text)
            #expect(try Self.stored(1, in: queue).count < text.count / 4)
            #expect(try queue.packer != nil && queue.examine { _ in true }.damages == [])
        }
        try check(scratch)
        try check(backup)
        #expect(try RocksQueue.repair(directory: scratch.store, now: Sample.start).isComplete)
        try check(scratch)
    }

    @Test("a store of 0.3.0 stays plain until its upgrade")
    func released() throws {
        let (scratch, text) = (try ScratchDirectory.released("0.3.0/queue"), Self.text())
        var queue = try RocksQueue.openSample(scratch)
        try queue.commitAndWait([Self.accept(1, text), try #require(queue.upgrade)]).get()
        #expect(try Self.stored(1, in: queue) == text && queue.packer == nil)
        queue.close()
        queue = try RocksQueue.openSample(scratch)
        defer { queue.close() }
        try queue.commitAndWait([Self.accept(2, text)]).get()
        #expect(try Self.stored(2, in: queue).count < text.count / 4)
        for number in 1...2 { #expect(try queue.contentPiece(Sample.id(number), number: 0) == text) }
    }

    @Test("small, large and random content stays plain")
    func limits() {
        let (least, most) = (PackedContent.sizes.lowerBound, PackedContent.sizes.upperBound)
        for size in [least - 1, most + 1] { #expect(PackedContent.pack([Self.text(size)]) == nil) }
        for text in [Self.text(least), Self.text(most)] {
            #expect(PackedContent.pack([text])?.withUnsafeBytes(PackedContent.unpack) == text)
        }
        // Six bits in each octet, like Base64.
        #expect(PackedContent.pack([Sample.content(1, octets: least).map { $0 & 63 }]) == nil)
    }

    @Test("one commit packs a bounded amount")
    func largeCommit() throws {
        let (scratch, text) = (ScratchDirectory(), Self.text(RocksQueue.packedOctetsPerCommit / 2))
        let queue = try Self.upgraded(scratch)
        defer { queue.close() }
        try queue.commitAndWait(queue.packing((1...3).map { Self.accept($0, text) })).get()
        #expect(try (1...3).map { try Self.stored($0, in: queue) == text } == [false, false, true])
    }

    @Test("content that imitates the packed form is read as it came")
    func imitation() throws {
        let scratch = ScratchDirectory()
        let queue = try Self.upgraded(scratch)
        defer { queue.close() }
        let packed = try #require(PackedContent.pack([Self.text()]))
        let content = Array(FirstPiece.stored(plain: [], packed: packed).joined())
        try queue.commitAndWait([Self.accept(1, content)]).get()
        #expect(try queue.contentPiece(Sample.id(1), number: 0) == content)
        for number: UInt32 in 0...1 {
            try queue.writeChunkAndWait(Sample.id(2), number, content).get()
            #expect(try queue.contentPiece(Sample.id(2), number: number) == content)
        }
    }

    @Test("a copy has its history before the content; a cut or oversized frame is damage")
    func copies() throws {
        let (scratch, text) = (ScratchDirectory(), Self.text())
        let queue = try Self.upgraded(scratch)
        defer { queue.close() }
        func read(_ number: UInt64, _ packed: [UInt8]) throws -> [UInt8]? {
            let slot = QueueID(slot: 1, number)
            try queue.commitAndWait([.copyContent(slot: slot, chunkCount: 0, pieces: [[10]], packed: packed)])
                .get()
            return try queue.contentPiece(slot, number: 0)
        }
        /// A frame of blocks that each repeat one octet for 128 KiB (RFC 8878 §3.1.1).
        func frame(blocks: UInt8) -> [UInt8] {
            var octets: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD, 0xA0, 0, 0, 2 * blocks, 0]
            for block in 1...blocks { octets += [block == blocks ? 3 : 2, 0, 0x10, 0x61] }
            return octets
        }
        try queue.commitAndWait([Self.accept(1, text)]).get()
        let packed = try #require(try queue.packedContent(of: Sample.envelope(1, size: text.count)))
        #expect(try read(1, packed) == [10] + text)
        #expect(try read(2, frame(blocks: 4))?.count == 1 + PackedContent.sizes.upperBound)
        #expect(throws: StoreError.self) { try read(3, frame(blocks: 5)) }
        #expect(throws: StoreError.self) { try read(4, packed.dropLast()) }
    }
}
