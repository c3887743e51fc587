import Cryptography
import MessageFormat

/// The view keeps no files. These methods read the message again, so ask for all parts in one call.
extension MessageView {
    /// The decoded content of these parts, by index, each cut after `octetsMost`.
    package func contents(ofParts indices: Set<Int>, octetsMost: Int) -> [Int: [UInt8]] {
        var contents: [Int: [UInt8]] = [:]
        readParts(indices) { index, piece in
            let room = octetsMost - (contents[index]?.count ?? 0)
            contents[index, default: []] += UnsafeRawBufferPointer(rebasing: piece.prefix(room))
        }
        return contents
    }

    /// The SHA-256 of each file that is not empty, by index. `indices` selects some of the files.
    package func fileDigests(of indices: [Int]? = nil) -> [Int: [UInt8]] {
        var digests: [Int: [UInt8]] = [:]
        var hash = SHA256()
        var count = 0
        readParts(Set(indices ?? parts.indices.filter { parts[$0].isFile })) { index, piece in
            hash.update(piece)
            count += piece.count
            if count == parts[index].sizeOctets { (digests[index], count) = (hash.finish(), 0) }
        }
        return digests
    }

    /// Passes on the decoded content of these parts in pieces, with the index of their part.
    package func readParts(_ indices: Set<Int>, _ take: @escaping (Int, UnsafeRawBufferPointer) -> Void) {
        if !indices.isEmpty { PartWalk.read(octets, into: ContentReader(indices, take)) }
        if indices.contains(parts.count - 1) { strayBody?.withUnsafeBytes { take(parts.count - 1, $0) } }
    }
}

private final class ContentReader: PartReader {
    private let wanted: Set<Int>
    private let receive: (Int, UnsafeRawBufferPointer) -> Void
    private var current: Int?

    init(_ wanted: Set<Int>, _ receive: @escaping (Int, UnsafeRawBufferPointer) -> Void) {
        (self.wanted, self.receive) = (wanted, receive)
    }

    func takeHeader(_ octets: UnsafeRawBufferPointer) {}
    func began(_ part: MessagePart, declared: MIMEPart, index: Int) {
        current = wanted.contains(index) ? index : nil
    }
    func take(_ octets: UnsafeRawBufferPointer) {
        if let current, !octets.isEmpty { receive(current, octets) }
    }
}
