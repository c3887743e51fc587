/// Finds the copies of a banner that a reply quotes.
///
/// A banner is added even if the text contains it, because a sender could hide a copy. The old copies go instead.
extension Notice {
    /// Elements that lie deeper are not compared.
    static let nestingDeepest = 256
    private static let blocks: Set = ["div", "p", "table"]

    /// Runs of whole lines that contain nothing else.
    func copies(inText text: [UInt8]) -> [Range<Int>] {
        var (copies, start, seen) = ([Range<Int>](), 0, [UInt8]())
        for line in text.lines {
            var new = Letters()
            new.add(text: text[line])
            guard !new.octets.isEmpty else { continue }
            if seen.isEmpty || !begins(with: seen + new.octets) { (start, seen) = (line.lowerBound, []) }
            seen += new.octets
            if letters.contains(where: { $0.octets == seen }) {
                copies.append(max(start, text.markOctets)..<line.upperBound)
                seen = []
            }
        }
        return copies
    }

    /// The outermost elements that contain nothing else.
    func copies(inHTML html: [UInt8]) -> [Range<Int>] {
        var (copies, seen) = ([Range<Int>](), Letters())
        var open: [(name: String, start: Int, letterCount: Int)] = []
        for (kind, range) in HTMLTokens(html) {
            seen.add(kind, html[range])
            if case .open(let name) = kind, Self.blocks.contains(name) {
                if open.last?.name == "p" { open.removeLast() }  // its end tag is optional
                guard open.count < Self.nestingDeepest else { break }
                open.append((name, range.lowerBound, seen.octets.count))
            } else if case .close(let name) = kind, Self.blocks.contains(name) {
                if name != "p", open.last?.name == "p" { open.removeLast() }
                guard open.last?.name == name, let element = open.popLast(),
                    letters.contains(where: { $0.octets[...] == seen.octets[element.letterCount...] })
                else { continue }
                while let inner = copies.last, inner.lowerBound > element.start { copies.removeLast() }
                copies.append(element.start..<range.upperBound)
            }
        }
        return copies
    }

    private func begins(with octets: [UInt8]) -> Bool { letters.contains { $0.octets.starts(with: octets) } }
}
