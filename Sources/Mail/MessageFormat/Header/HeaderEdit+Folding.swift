extension HeaderEdit {
    /// RFC 5322 §2.1.1, without the line end.
    package static let lineOctetsLongest = 998
    private static let foldedLineOctets = 78

    /// Lists whose items may be separated by white space, although some programs write none.
    private static let lists = ["references", "in-reply-to", "to", "cc", "reply-to"]

    /// The content with all header lines folded that are too long; nil if there is none.
    ///
    /// A later server breaks such a line at any place, and that makes a signature invalid.
    package func contentWithLongLinesFolded() -> [[UInt8]]? {
        let first = firstPiece
        var folded: [UInt8] = []
        var position = 0
        for field in scan.fields where field.octets.count > Self.lineOctetsLongest {
            let isList = Self.lists.contains { first[field.nameOctets].equalsIgnoringCase($0.utf8) }
            for line in first[field.octets].split(whereSeparator: { $0 == 0x0D || $0 == 0x0A })
            where line.count > Self.lineOctetsLongest {
                for place in Self.folds(in: line, isList: isList) where place > Int(field.valueStart) {
                    folded += first[position..<place]
                    folded += first[place].isBlank ? [0x0D, 0x0A] : [0x0D, 0x0A, 0x20]
                    position = place
                }
            }
        }
        guard position > 0 else { return nil }
        folded += first[position...]
        return [folded] + pieces.dropFirst()
    }

    /// The places where new lines begin. No line consists of white space alone (RFC 5322 §3.2.2).
    private static func folds(in line: ArraySlice<UInt8>, isList: Bool) -> [Int] {
        guard let end = line.lastIndex(where: { !$0.isBlank }) else { return [] }
        var folds: [Int] = []
        var candidate: Int?
        var (isQuoted, isEscaped) = (false, false)
        for place in line.startIndex..<end {
            let (octet, next) = (line[place], line[place + 1])
            let isQuotedPair = octet == 0x5C && !isEscaped
            if octet == 0x22, !isEscaped { isQuoted.toggle() }
            isEscaped = isQuotedPair
            let endsItem = isList && !isQuoted && (octet == 0x2C || (octet == 0x3E && next == 0x3C))
            if !octet.isBlank, !isEscaped, next.isBlank || endsItem { candidate = place + 1 }
            if let fold = candidate, place + 1 - (folds.last ?? line.startIndex) >= foldedLineOctets {
                folds.append(fold)
                candidate = nil
            }
        }
        return folds
    }
}
