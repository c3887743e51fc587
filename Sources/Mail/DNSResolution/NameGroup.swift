/// Groups names by their labels. It is a quick guess: a wrong group changes no answer.
enum NameGroup {
    static func hash(of name: String) -> Int {
        var name = name
        return name.withUTF8 { hash($0[...]) }
    }

    /// The hash of the name without its first label; nil if that is a top-level domain or the root.
    static func parent(of name: String) -> Int? {
        var name = name
        return name.withUTF8 { octets in
            let parent = octets.drop { $0 != 0x2E }.dropFirst()
            return parent.contains(0x2E) ? hash(parent) : nil
        }
    }

    /// The same number for `example.org` and all names below it, and likewise for `example.co.uk`.
    static func zone(of name: String) -> Int {
        var name = name
        return name.withUTF8 { hash($0[zoneStart(in: $0)...]) }
    }

    /// Which of `count` threads looks the name up.
    ///
    /// The names of a sender stay together, because they share delegations and keys. Longer names, such as those in
    /// DNS lists, are too many for one thread. They go by their first labels, so that one subject wakes one thread.
    static func thread(of name: String, among count: Int) -> Int {
        guard count > 1 else { return 0 }
        var name = name
        return name.withUTF8 { octets in
            let zone = zoneStart(in: octets)
            let list = labelStart(before: zone, in: octets)
            return hash(labelStart(before: list, in: octets) > 0 ? octets[..<list] : octets[zone...]) % count
        }
    }

    private static func zoneStart(in name: UnsafeBufferPointer<UInt8>) -> Int {
        let top = labelStart(before: name.count + 1, in: name)
        let second = labelStart(before: top, in: name)
        let isCountrySuffix = name.count - top == 2 && name.count - second <= "com.au".utf8.count
        return isCountrySuffix ? labelStart(before: second, in: name) : second
    }

    private static func labelStart(before next: Int, in name: UnsafeBufferPointer<UInt8>) -> Int {
        name[..<max(0, next - 1)].lastIndex(of: 0x2E).map { $0 + 1 } ?? 0
    }

    private static func hash(_ octets: Slice<UnsafeBufferPointer<UInt8>>) -> Int {
        var hasher = Hasher()
        hasher.combine(bytes: UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: octets)))
        return hasher.finalize() & .max
    }
}
