/// The first words of a text in normal form: lower case, no accents, and 0 for every digit.
///
/// Each of `!`, `$` and `%` is a word too.
struct Words {
    struct Word {
        var hash: FeatureHash
        /// The word's place in `letters`.
        var range: Range<Int>
    }

    /// Longer words are encoded data, and are skipped.
    static let wordOctetsLongest = 32
    /// No more is read, even if it contains no words.
    static let textOctetsLongest = 64 * 1024

    private(set) var all: [Word] = []
    /// The words that are not in the Latin alphabet.
    private(set) var foreignCount = 0
    private var letters: [UInt8] = []
    private let countMost: Int
    private var octetsLeft = textOctetsLongest
    private var wordStart = 0
    private var wordIsForeign = false

    init(countMost: Int) {
        self.countMost = countMost
        all.reserveCapacity(countMost)
        letters.reserveCapacity(countMost * 8)
    }

    init(_ text: String, countMost: Int) {
        self.init(countMost: countMost)
        var text = text
        text.withUTF8 { read($0) }
    }

    var isFull: Bool { all.count >= countMost || octetsLeft == 0 }

    subscript(word: Word) -> [UInt8] { letters[word.range].map { $0 < 0x80 ? Self.normal[Int($0)] : $0 } }

    func hasDigit(_ word: Word) -> Bool { word.range.contains { letters[$0].isDigit } }

    /// Adds the words of a text in UTF-8.
    mutating func read(_ text: UnsafeBufferPointer<UInt8>) {
        let end = min(text.count, octetsLeft)
        var index = 0
        var unspaced: Range<Int>?
        while index < end, all.count < countMost {
            let start = index
            guard text[index] >= 0x80 else {
                add(ascii: text[index])
                index += 1
                unspaced = nil
                if letters.count == wordStart { index += readASCII(.init(rebasing: text[index..<end])) }
                continue
            }
            switch Letter(Self.scalar(in: text, at: &index)) {
            case .invisible: continue
            case .ascii(let octet): add(ascii: octet)
            case .separator: endWord()
            case .foreign(let scalar):
                UTF8.encode(scalar) { letters.append($0) }
                wordIsForeign = true
            case .unspaced:
                endWord()
                if let unspaced { letters += text[unspaced] }
                letters += text[start..<index]
                wordIsForeign = true
                endWord()
                unspaced = start..<index
                continue
            }
            unspaced = nil
        }
        endWord()
        octetsLeft -= min(index, end)
    }

    /// The fast path. It stops before a word that may go on with other characters, and returns how far it read.
    private mutating func readASCII(_ text: UnsafeBufferPointer<UInt8>) -> Int {
        let base = letters.count
        var (start, hash) = (0, FeatureHash())
        Self.normal.withUnsafeBufferPointer { normal in
            for index in text.indices {
                let letter = normal[Int(text[index])]
                if letter >= UInt8(ascii: "0") {
                    hash.add(letter)
                    continue
                }
                guard letter == 0, all.count < countMost else { break }
                if index > start, index - start <= Self.wordOctetsLongest {
                    all.append(Word(hash: hash, range: base + start..<base + index))
                }
                (start, hash) = (index + 1, FeatureHash())
            }
        }
        letters += UnsafeBufferPointer(rebasing: text[..<start])
        wordStart = letters.count
        return start
    }

    /// The normal form of each ASCII character, 0 for a separator, and 1 outside ASCII.
    private static let normal = (UInt8.min...UInt8.max).map { octet -> UInt8 in
        if octet.isLetter { return octet | 0x20 }
        if octet.isDigit { return UInt8(ascii: "0") }
        return "!$%".utf8.contains(octet) ? octet : octet >> 7
    }

    private mutating func add(ascii octet: UInt8) {
        let letter = Self.normal[Int(octet)]
        if letter >= UInt8(ascii: "0") { return letters.append(letter) }
        if letters.count > wordStart { endWord() }
        if letter != 0 {
            letters.append(octet)
            endWord()
        }
    }

    private mutating func endWord() {
        defer { (wordStart, wordIsForeign) = (letters.count, false) }
        let length = letters.count - wordStart
        guard length > 0, length <= Self.wordOctetsLongest, all.count < countMost else {
            return letters.removeLast(length)
        }
        if wordIsForeign {
            if letters[wordStart...].contains(where: \.isLetter) {
                replaceLookalikes()
            } else {
                foreignCount += 1
            }
        }
        var hash = FeatureHash()
        for index in wordStart..<letters.count { hash.add(letters[index]) }
        all.append(Word(hash: hash, range: wordStart..<letters.count))
    }

    private mutating func replaceLookalikes() {
        let word = String(decoding: letters[wordStart...], as: UTF8.self)
        letters.removeSubrange(wordStart...)
        for scalar in word.unicodeScalars {
            UTF8.encode(Letter.lookalikes[scalar] ?? scalar) { letters.append($0) }
        }
    }

    private static func scalar(in text: UnsafeBufferPointer<UInt8>, at index: inout Int) -> Unicode.Scalar {
        let length = min((~text[index]).leadingZeroBitCount, 4, text.count - index)
        var code = UInt32(text[index] & (0x7F >> length))
        for next in index + 1..<index + length { code = code << 6 | UInt32(text[next] & 0x3F) }
        index += length
        return Unicode.Scalar(code) ?? " "
    }
}

extension UInt8 {
    var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }
    var isCapital: Bool { self &- 0x41 < 26 }
    var isDigit: Bool { self &- 0x30 < 10 }
}
