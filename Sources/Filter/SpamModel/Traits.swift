/// Features other than words. Each is a name with an optional value.
///
/// Only what is unusual is a trait. The presence of an ordinary field would tell the training corpora apart, and
/// not spam from good mail.
struct Traits {
    private(set) var hashes: [FeatureHash] = []

    init() { hashes.reserveCapacity(64) }

    @inline(__always)
    mutating func add(_ name: StaticString, if applies: Bool) {
        if applies { add(name, EmptyCollection()) }
    }

    mutating func add(_ name: StaticString, _ value: some Sequence<UInt8>) {
        hashes.append(name.withUTF8Buffer { FeatureHash().adding($0) }.adding(value))
    }

    /// Adds the number of steps that `count` exceeds.
    mutating func add(_ name: StaticString, _ count: Int, steps: Int...) {
        add(name, CollectionOfOne(UInt8(0x30 + steps.count { count > $0 })))
    }

    static func set(_ names: String) -> Set<String> {
        Set(names.split(whereSeparator: \.isWhitespace).map(String.init))
    }
}

extension Sequence<UInt8> {
    func count(of scalar: Unicode.Scalar) -> Int { count { $0 == UInt8(ascii: scalar) } }

    func longestRun(of belongs: (UInt8) -> Bool) -> Int {
        var (run, longest) = (0, 0)
        for octet in self {
            run = belongs(octet) ? run + 1 : 0
            longest = Swift.max(longest, run)
        }
        return longest
    }

    /// Five consonants or three digits in a row are typical of generated names.
    var looksRandom: Bool {
        let vowels: UInt32 = 0x220_8222  // a, e, i, o, u and y, by their place in the alphabet
        return longestRun { $0.isLetter && vowels &>> UInt32($0) & 1 == 0 } > 4
            || longestRun { $0.isDigit } > 2
    }
}
