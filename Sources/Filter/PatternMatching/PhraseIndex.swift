import OctetKernels

/// Finds literals that begin at the start of a word, ignoring ASCII case.
///
/// Hyperscan tests every position and knows nothing of words. With a thousand English phrases it takes several times
/// as long as this index, which tests one bit for each word and follows a trie only if that bit is set.
package final class PhraseIndex: Sendable {
    /// The nodes that a phrase adds to the trie follow each other, so a match reads few cache lines.
    private struct Node {
        /// The octet that leads to the next node of the array.
        var next: UInt8?
        var hasBranches = false
        var endsPhrase = false
    }

    /// Any other edge, in a hash table. Its key is made of its parent and its octet; 0 marks a free slot.
    private struct Branch {
        var key = 0
        var child = 0
    }

    private static let headOctets = 3
    private static let root = 0
    /// A scan of this many octets reads most cache lines of the first two tables.
    private static let prefetchOctetsLeast = 400

    /// By the hash of the first `headOctets`: how many octets, up to 8, all phrases with that head have.
    private let startLengths: [UInt8]
    /// One bit for the hash of that many octets of each phrase.
    private let startBits: [UInt64]
    private let nodes: [Node]
    private let branches: [Branch]
    private let numbersByNode: [Int: [Int]]

    package static func accepts(_ phrase: [UInt8]) -> Bool {
        (headOctets...Pattern.sizeLargest).contains(phrase.count) && alphanumerics(in: UInt64(phrase[0])) != 0
    }

    /// - Parameter phrases: `accepts` must be true for each. A match reports the phrase's number.
    package init(_ phrases: [(number: Int, octets: [UInt8])]) {
        let blocks = phrases.map { $0.octets.withUnsafeBytes { $0.block(at: 0) } }
        var lengths = [UInt8](repeating: 8, count: 1 << 12)
        for (phrase, block) in zip(phrases, blocks) {
            lengths[Self.head(block)] = min(lengths[Self.head(block)], UInt8(clamping: phrase.octets.count))
        }
        var bits = [UInt64](repeating: 0, count: 1 << 10)
        // A phrase adds at most one branch.
        let slotsLeast = phrases.count * 3 / 2
        var branches = Array(repeating: Branch(), count: 1 << (Int.bitWidth - slotsLeast.leadingZeroBitCount))
        var nodes = [Node()]
        var numbers: [Int: [Int]] = [:]
        for (phrase, block) in zip(phrases, blocks) {
            let hash = Self.hash(block, octets: Int(lengths[Self.head(block)]))
            bits[hash >> 6] |= 1 &<< UInt64(hash)
            var node = Self.root
            for octet in phrase.octets.map(Self.lowered) {
                if let child = Self.child(of: node, octet, nodes, branches) {
                    node = child
                    continue
                }
                if node == nodes.count - 1 {
                    nodes[node].next = octet
                } else {
                    let key = Self.key(parent: node, octet)
                    branches[Self.slot(for: key, in: branches)] = Branch(key: key, child: nodes.count)
                    nodes[node].hasBranches = true
                }
                node = nodes.count
                nodes.append(Node())
            }
            nodes[node].endsPhrase = true
            numbers[node, default: []].append(phrase.number)
        }
        (startLengths, startBits) = (lengths, bits)
        (self.nodes, self.branches, numbersByNode) = (nodes, branches, numbers)
    }

    /// Appends every occurrence that does not follow an ASCII letter or digit.
    package func scan(_ text: UnsafeRawBufferPointer, into matches: inout [PatternMatch]) {
        let (lengths, bits) = (startLengths, startBits)
        if text.count >= Self.prefetchOctetsLeast {
            lengths.withUnsafeBytes(prefetch)
            bits.withUnsafeBytes(prefetch)
        }
        var previous: UInt64 = 0
        for base in stride(from: 0, to: text.count, by: 64) {
            var inWord: UInt64 = 0
            for number in 0..<min(8, (text.count - base + 7) / 8) {
                inWord |= Self.alphanumerics(in: text.block(at: base &+ number &* 8)) &<< (number &* 8)
            }
            var starts = inWord & ~(inWord << 1 | previous >> 63)
            previous = inWord
            while starts != 0 {
                let start = base &+ starts.trailingZeroBitCount
                starts &= starts &- 1
                let block = text.block(at: start)
                let hash = Self.hash(block, octets: Int(lengths[Self.head(block)]))
                if bits[hash >> 6] &>> UInt64(hash) & 1 != 0 { follow(text, from: start, into: &matches) }
            }
        }
    }

    @inline(never)
    private func follow(_ text: UnsafeRawBufferPointer, from start: Int, into matches: inout [PatternMatch]) {
        var node = Self.root
        for index in start..<text.count {
            guard let child = Self.child(of: node, Self.lowered(text[index]), nodes, branches) else { return }
            node = child
            guard nodes[node].endsPhrase else { continue }
            for number in numbersByNode[node] ?? [] { matches.append((number, index + 1)) }
        }
    }

    @inline(__always)
    private static func child(of node: Int, _ octet: UInt8, _ nodes: [Node], _ branches: [Branch]) -> Int? {
        if nodes[node].next == octet { return node + 1 }
        guard nodes[node].hasBranches else { return nil }
        let branch = branches[slot(for: key(parent: node, octet), in: branches)]
        return branch.key == 0 ? nil : branch.child
    }

    private static func lowered(_ octet: UInt8) -> UInt8 { octet &- 0x41 < 26 ? octet | 0x20 : octet }

    private static func key(parent: Int, _ octet: UInt8) -> Int { (parent + 1) << 8 | Int(octet) }

    private static func slot(for key: Int, in branches: [Branch]) -> Int {
        let mask = branches.count - 1
        var slot = (key &* 0x1E37_79B9_7F4A_7C15) >> 32 & mask
        while branches[slot].key != key, branches[slot].key != 0 { slot = (slot + 1) & mask }
        return slot
    }

    private static func head(_ block: UInt64) -> Int { hash(block, octets: headOctets) >> 4 }

    /// 16 bits for the first octets of a block, equal for both cases of a letter.
    private static func hash(_ block: UInt64, octets: Int) -> Int {
        let start: UInt64 = (block | 0x2020_2020_2020_2020) &<< (64 &- 8 &* octets)
        return Int((start &* 0x9E37_79B9_7F4A_7C15) >> 48)
    }

    /// One bit for each of eight octets, set for an ASCII letter or digit.
    @inline(__always)
    private static func alphanumerics(in block: UInt64) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        func between(_ first: UInt64, _ last: UInt64, _ octets: UInt64) -> UInt64 {
            let fromFirst: UInt64 = octets &+ ones &* (0x80 - first)
            let afterLast: UInt64 = octets &+ ones &* (0x7F - last)
            return fromFirst & ~afterLast
        }
        let ascii = block & ~(ones << 7)
        let highBits: UInt64 = between(0x30, 0x39, ascii) | between(0x61, 0x7A, ascii | ones << 5)
        let lowBits: UInt64 = (highBits & ~block) >> 7 & ones
        return (lowBits &* 0x0102_0408_1020_4080) >> 56
    }
}

extension UnsafeRawBufferPointer {
    /// Eight octets with the first in the lowest bits, and zeros after the end.
    @inline(__always)
    fileprivate func block(at start: Int) -> UInt64 {
        if start &+ 8 <= count { return loadUnaligned(fromByteOffset: start, as: UInt64.self).littleEndian }
        return (start..<count).reversed().reduce(0) { $0 << 8 | UInt64(self[$1]) }
    }
}
