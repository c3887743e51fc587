import CZlib
import MessageFormat

/// Finds scripts and launch actions in a PDF by their names (ISO 32000 §12.6.4), also in object streams.
enum PDFActions {
    private static let streamOctetsLongest = 2 * 1024 * 1024
    private static let delimiters = Array("/<>[]()%".utf8)

    /// - Parameter room: the octets that may still be unpacked.
    static func traits(
        of octets: [UInt8], room: inout Int, isObjectStream: Bool = false
    ) -> Set<FileEntry.Trait> {
        var traits: Set<FileEntry.Trait> = []
        var (index, hasObjects, isActionType) = (0, false, false)
        while index < octets.count {
            if octets[index] == 0x2F {
                let written = octets[(index + 1)...].prefix {
                    $0 > 0x20 && ($0 > 0x5D || !delimiters.contains($0))
                }
                let name =
                    written.contains(0x23) ? EncodedWords.unescaped(written, escape: 0x23)[...] : written
                if isActionType, name.elementsEqual("JavaScript".utf8) {
                    traits.insert(name == written ? .script : .launch)
                }
                if isActionType, name.elementsEqual("Launch".utf8) { traits.insert(.launch) }
                if name.elementsEqual("ObjStm".utf8) { hasObjects = true }
                isActionType = name.elementsEqual("S".utf8)
                index = written.endIndex
            } else if !isObjectStream, octets[index] == 0x73, startsStream(octets, at: index) {
                let end = octets.find("endstream", from: index + 6) ?? octets.count
                if hasObjects, room > 0 {
                    let objects = inflate(octets[index + 6..<end].drop { $0 == 0x0D || $0 == 0x0A })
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

    private static func startsStream(_ octets: [UInt8], at index: Int) -> Bool {
        octets.has("stream", at: index) && octets[..<index].last { $0 > 0x20 } == 0x3E
    }

    /// After an error, zlib returns what it has unpacked so far.
    private static func inflate(_ stream: ArraySlice<UInt8>) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: streamOctetsLongest) { buffer, count in
            var length = uLongf(streamOctetsLongest)
            _ = uncompress(buffer.baseAddress, &length, Array(stream), uLong(stream.count))
            count = Int(length)
        }
    }
}
