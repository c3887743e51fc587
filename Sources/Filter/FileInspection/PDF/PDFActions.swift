/// Finds scripts and launch actions in a PDF by their names (ISO 32000 §12.6.4), also in object streams.
enum PDFActions {
    private static let streamOctetsLongest = 2 * 1024 * 1024

    /// - Parameter room: the octets that may still be unpacked.
    static func traits(
        of octets: [UInt8], room: inout Int, isObjectStream: Bool = false
    ) -> Set<FileEntry.Trait> {
        var traits: Set<FileEntry.Trait> = []
        var (index, hasObjects, isActionType) = (0, false, false)
        while index < octets.count {
            if octets[index] == 0x2F {
                let name = Name(octets, at: index + 1)
                if isActionType, name.equals("JavaScript") {
                    traits.insert(name.isEscaped ? .launch : .script)
                }
                if isActionType, name.equals("Launch") { traits.insert(.launch) }
                if name.equals("ObjStm") { hasObjects = true }
                (isActionType, index) = (name.equals("S"), name.end)
            } else if !isObjectStream, octets[index] == 0x73, startsStream(octets, at: index) {
                let end = octets.find("endstream", from: index + 6) ?? octets.count
                if hasObjects, room > 0 {
                    let objects = PDFFilters.inflate(
                        octets[index + 6..<end].drop { $0 == 0x0D || $0 == 0x0A }, limit: streamOctetsLongest)
                    room -= objects.count
                    traits.formUnion(Self.traits(of: objects, room: &room, isObjectStream: true))
                    if objects.count == streamOctetsLongest { traits.insert(.exceedsLimits) }
                }
                (index, hasObjects) = (end + 9, false)
            } else {
                index += 1
            }
        }
        return traits
    }

    /// A name with its `#41` escapes decoded. It is kept as a number, because a PDF can have millions.
    private struct Name {
        private var lastOctets: UInt128 = 0
        private(set) var isEscaped = false
        private(set) var end: Int

        init(_ octets: [UInt8], at start: Int) {
            end = start
            while end < octets.count {
                var octet = octets[end]
                switch Unicode.Scalar(octet) {
                case "\0"..." ", "/", "<", ">", "[", "]", "(", ")", "%": return
                case "#":
                    guard
                        let value = UInt8(
                            String(decoding: octets.slice(end + 1, 2), as: UTF8.self), radix: 16)
                    else { break }
                    (octet, isEscaped, end) = (value, true, end + 2)
                default: break
                }
                lastOctets = lastOctets &<< 8 | UInt128(octet)
                end += 1
            }
        }

        func equals(_ word: StaticString) -> Bool {
            lastOctets == (0..<word.utf8CodeUnitCount).reduce(0) { $0 &<< 8 | UInt128(word.utf8Start[$1]) }
        }
    }

    private static func startsStream(_ octets: [UInt8], at index: Int) -> Bool {
        octets.has("stream", at: index) && octets[..<index].last { $0 > 0x20 } == 0x3E
    }
}
