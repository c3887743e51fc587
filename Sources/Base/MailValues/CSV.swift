/// Rows and cells of a table as spreadsheets export it, with any separator (RFC 4180 §2).
package enum CSV {
    private static let (quote, lineFeed, carriageReturn): (UInt8, UInt8, UInt8) = (0x22, 0x0A, 0x0D)

    /// Splits a row at each separator outside quotation marks. The cells keep their quotation marks and spaces.
    package static func cells(of row: ArraySlice<UInt8>, separator: UInt8?) -> [ArraySlice<UInt8>] {
        var isQuoted = false
        return row.split(omittingEmptySubsequences: false) {
            if $0 == quote { isQuoted.toggle() }
            return $0 == separator && !isQuoted
        }
    }

    /// The file with each row on one line. Nil if no cell has a line break.
    ///
    /// Each line break in a cell becomes a space. Empty lines follow the row, so that later lines keep their numbers.
    /// - Parameter breaksMost: Line breaks in one cell. A stray quotation mark must not hide the rest of the file.
    package static func joiningRows(of file: [UInt8], breaksMost: Int) throws(FileText.Problem) -> FileText? {
        let octets = FileText.unwrapped(file)
        guard octets.contains(quote) else { return nil }
        var result: [UInt8] = []
        var (index, copied, owedBreaks) = (0, 0, 0)
        var (isCellStart, isComment) = (true, false)
        while index < octets.count {
            let octet = octets[index]
            if octet == quote, isCellStart, !isComment,
                let (end, breaks) = cell(in: octets, from: index, breaksMost)
            {
                if breaks > 0 {
                    result += octets[copied..<index]
                    result += octets[index..<end].map { isBreak($0) ? 0x20 : $0 }
                    (copied, owedBreaks) = (end, owedBreaks + breaks)
                }
                (index, isCellStart) = (end, false)
                continue
            }
            if isBreak(octet), owedBreaks > 0 {
                result += octets[copied..<index]
                result += repeatElement(lineFeed, count: owedBreaks)
                (copied, owedBreaks) = (index, 0)
            }
            let beginsComment = octet == 0x23 && (index == 0 || isBreak(octets[index - 1]))
            isComment = !isBreak(octet) && (isComment || beginsComment)
            isCellStart = endsCell(octet) || isCellStart && octet == 0x20
            index += 1
        }
        return copied == 0 ? nil : try FileText(result + octets[copied...])
    }

    /// The index after the closing quotation mark. Nil if there is none, or if the cell goes on after it.
    private static func cell(
        in octets: [UInt8], from start: Int, _ breaksMost: Int
    ) -> (end: Int, breaks: Int)? {
        var (index, breaks) = (start + 1, 0)
        while index < octets.count, breaks <= breaksMost {
            let (octet, next) = (octets[index], index + 1 < octets.count ? octets[index + 1] : lineFeed)
            if octet == quote, next != quote {
                let following = octets[(index + 1)...].first { $0 != 0x20 } ?? lineFeed
                return endsCell(following) ? (index + 1, breaks) : nil
            }
            if octet == lineFeed || octet == carriageReturn && next != lineFeed { breaks += 1 }
            index += octet == quote ? 2 : 1
        }
        return nil
    }

    private static func isBreak(_ octet: UInt8) -> Bool { octet == lineFeed || octet == carriageReturn }

    private static func endsCell(_ octet: UInt8) -> Bool {
        isBreak(octet) || octet == 0x2C || octet == 0x3B || octet == 0x09 || octet == 0x7C
    }
}
