/// The text of a file as people have it: with a byte order mark, in UTF-16, with line ends of Windows or of old Macs,
/// or with a few lines in Windows-1252.
///
/// Everybody who reads a file that a person wrote reads it through this, so that no parser meets a mark as the
/// first letter of its first entry.
package struct FileText: Sendable, Equatable {
    /// Why a file cannot be read as text, and the line where that shows.
    package struct Problem: Error, Sendable, Equatable, CustomStringConvertible {
        /// Counted from 1.
        package let line: Int
        package let message: String
        package var description: String { "line \(line): \(message)" }

        package init(line: Int, message: String) {
            self.line = line
            self.message = message
        }
    }

    package struct Line: Sendable, Equatable {
        /// Counted from 1.
        package let number: Int
        /// UTF-8, without the line end.
        package let octets: ArraySlice<UInt8>
        /// The line was not UTF-8. It was read as Windows-1252, which may be wrong for all but ASCII: good enough for a
        /// comment, not for a value.
        package let isGuess: Bool

        package var text: String { String(decoding: octets, as: UTF8.self) }
    }

    /// What to do about a line that is a guess.
    package static let guessRemedy =
        "it is not in UTF-8: save the file as UTF-8 (iconv -f WINDOWS-1252 -t UTF-8 FILE)"

    /// Valid UTF-8 without marks; each line ends with LF, the last one perhaps without.
    package let octets: [UInt8]
    /// Numbers of the lines that are guesses, in order.
    package let guessedLines: [Int]

    package init(_ file: [UInt8]) throws(Problem) {
        let plain = try Self.decoded(file)
        if let zero = plain.firstIndex(of: 0) {
            let line = plain[..<zero].count { $0 == 0x0A } + 1
            throw Problem(line: line, message: "a NUL character: this is not a text file")
        }
        if String(validating: plain, as: UTF8.self) != nil {
            octets = Self.withPlainLineEnds(plain)
            guessedLines = []
        } else {
            (octets, guessedLines) = try Self.guessed(Self.withPlainLineEnds(plain))
        }
    }

    /// All of it.
    package var text: String { String(decoding: octets, as: UTF8.self) }

    package var lines: Lines { Lines(self) }

    /// Every line, the one behind the last line end too.
    package struct Lines: Sequence, IteratorProtocol {
        private let text: FileText
        private var start: Int? = 0
        private var number = 0
        private var guess = 0

        fileprivate init(_ text: FileText) { self.text = text }

        package mutating func next() -> Line? {
            guard let start else { return nil }
            number += 1
            var end = start
            let count = text.octets.count
            text.octets.withUnsafeBufferPointer { while end < count && $0[end] != 0x0A { end += 1 } }
            self.start = end < count ? end + 1 : nil
            let isGuess = guess < text.guessedLines.count && text.guessedLines[guess] == number
            if isGuess { guess += 1 }
            return Line(number: number, octets: text.octets[start..<end], isGuess: isGuess)
        }
    }
}

extension FileText {
    /// The file in UTF-8 if it is UTF-16 or begins with a mark, and else as it is: for files such as messages, whose
    /// octets mean something in themselves.
    package static func unwrapped(_ file: [UInt8]) -> [UInt8] { (try? decoded(file)) ?? file }

    private static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// Without the mark at the beginning, and no longer in UTF-16.
    private static func decoded(_ file: [UInt8]) throws(Problem) -> [UInt8] {
        if file.starts(with: mark) { return Array(file.dropFirst(mark.count)) }
        if file.starts(with: [0xFF, 0xFE]) { return try utf16(file.dropFirst(2), isLittleEndian: true) }
        if file.starts(with: [0xFE, 0xFF]) { return try utf16(file.dropFirst(2), isLittleEndian: false) }
        guard let isLittleEndian = byteOrderWithoutMark(of: file) else { return file }
        return try utf16(file[...], isLittleEndian: isLittleEndian)
    }

    /// Of UTF-16 that is mostly ASCII one half of the octets is zero, and always the same half. Nil: it is not UTF-16.
    private static func byteOrderWithoutMark(of file: [UInt8]) -> Bool? {
        guard file.count >= 2, file.count.isMultiple(of: 2) else { return nil }
        let sample = file.prefix(4096)
        guard sample.contains(0) else { return nil }
        let first = stride(from: 0, to: sample.count, by: 2).count { sample[$0] == 0 }
        let second = stride(from: 1, to: sample.count, by: 2).count { sample[$0] == 0 }
        let pairs = sample.count / 2
        if second * 2 > pairs && first * 10 < pairs { return true }
        if first * 2 > pairs && second * 10 < pairs { return false }
        return nil
    }

    private static func utf16(
        _ octets: ArraySlice<UInt8>, isLittleEndian: Bool
    ) throws(Problem) -> [UInt8] {
        var units: [UInt16] = []
        units.reserveCapacity(octets.count / 2)
        var index = octets.startIndex
        while index + 1 < octets.endIndex {
            let (first, second) = (UInt16(octets[index]), UInt16(octets[index + 1]))
            units.append(isLittleEndian ? second << 8 | first : first << 8 | second)
            index += 2
        }
        guard octets.count.isMultiple(of: 2), let text = String(validating: units, as: UTF16.self) else {
            throw Problem(
                line: firstLineWithoutText(units),
                message: "broken UTF-16: the file was cut off or changed; save it again as UTF-8")
        }
        return Array(text.utf8)
    }

    private static func firstLineWithoutText(_ units: [UInt16]) -> Int {
        var line = 1
        for part in units.split(separator: 0x0A, omittingEmptySubsequences: false) {
            if String(validating: part, as: UTF16.self) == nil { return line }
            line += 1
        }
        return line - 1
    }

    /// CRLF and a bare CR become LF. A mark at the beginning of a later line goes too: there two files were joined.
    private static func withPlainLineEnds(_ octets: [UInt8]) -> [UInt8] {
        guard octets.contains(where: { $0 == 0x0D || $0 == 0xEF }) else { return octets }
        var result: [UInt8] = []
        result.reserveCapacity(octets.count)
        var index = 0
        while index < octets.count {
            let octet = octets[index]
            let isLineStart = result.last == 0x0A || result.isEmpty
            if octet == 0x0D {
                result.append(0x0A)
                if index + 1 < octets.count && octets[index + 1] == 0x0A { index += 1 }
            } else if octet == 0xEF && isLineStart && octets[index...].starts(with: mark) {
                index += 2
            } else {
                result.append(octet)
            }
            index += 1
        }
        return result
    }

    /// Line by line: one line of Windows-1252 does not make another one's UTF-8 wrong.
    private static func guessed(_ octets: [UInt8]) throws(Problem) -> ([UInt8], [Int]) {
        var result: [UInt8] = []
        result.reserveCapacity(octets.count + octets.count / 8)
        var guesses: [Int] = []
        var number = 0
        for line in octets.split(separator: 0x0A, omittingEmptySubsequences: false) {
            number += 1
            if number > 1 { result.append(0x0A) }
            if line.allSatisfy({ $0 < 0x80 }) || String(validating: line, as: UTF8.self) != nil {
                result += line
                continue
            }
            guesses.append(number)
            for octet in line {
                guard let letter = windows1252(octet) else {
                    throw Problem(
                        line: number,
                        message:
                            "the octet 0x\(String(octet, radix: 16)) is text in neither UTF-8 nor Windows-1252; "
                            + "save the file as UTF-8")
                }
                result += Array(String(letter).utf8)
            }
        }
        return (result, guesses)
    }

    /// Windows-1252 has letters where Latin-1 has control characters, and none for five octets.
    private static func windows1252(_ octet: UInt8) -> Unicode.Scalar? {
        guard (0x80...0x9F).contains(octet) else { return Unicode.Scalar(octet) }
        let letters: [UInt16] = [
            0x20AC, 0, 0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021, 0x02C6, 0x2030, 0x0160, 0x2039, 0x0152,
            0,
            0x017D, 0, 0, 0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014, 0x02DC, 0x2122, 0x0161,
            0x203A,
            0x0153, 0, 0x017E, 0x0178,
        ]
        let letter = letters[Int(octet - 0x80)]
        return letter == 0 ? nil : Unicode.Scalar(letter)
    }
}
