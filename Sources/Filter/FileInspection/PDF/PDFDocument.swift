/// The objects of a PDF. They are found by their keywords, as viewers do when the index is damaged.
final class PDFDocument {
    struct Object {
        var value: PDFValue
        /// Not decoded.
        var stream: ArraySlice<UInt8>?
    }

    static let objectsMost = 50_000
    /// Of all values outside streams. A value needs far more memory than its text.
    static let valueOctetsMost = 4 << 20

    /// In the order of the file, also those that an update has replaced.
    private(set) var objects: [Object] = []
    /// Strings and streams are encrypted, so that only the structure can be read.
    private(set) var isEncrypted = false
    private(set) var exceedsLimits = false
    private var positions: [Int: Int] = [:]
    private var valueRoom = valueOctetsMost
    /// The octets that may still be unpacked.
    var room: Int

    init(_ octets: [UInt8], room: Int) {
        self.room = room
        var index = 0
        while !exceedsLimits, let found = octets.find("obj", from: index) {
            index = found + 3
            guard let number = Self.number(before: found, in: octets) else { continue }
            var reader = PDFReader(octets, at: index)
            var object = Object(value: reader.values(until: "endobj").first ?? .word("null"))
            valueRoom -= reader.index - index
            index = reader.index
            if octets.has("stream", at: index) {
                let stream = Self.stream(in: octets, after: index + 6, length: object.value["Length"]?.count)
                (object.stream, index) = (stream, stream.endIndex)
            }
            add(object, number: number)
        }
        // §7.6.1: the dictionary of the security handler is never in an object stream.
        isEncrypted = objects.contains { $0.value["Filter"]?.name == "Standard" && $0.value["O"] != nil }
        for object in objects where !isEncrypted && object.value["Type"]?.name == "ObjStm" { unpack(object) }
    }

    func object(_ value: PDFValue?) -> Object? {
        value?.objectNumber.flatMap { positions[$0] }.map { objects[$0] }
    }

    func resolved(_ value: PDFValue?) -> PDFValue? { object(value)?.value ?? value }

    /// The dictionaries that have this key, also those inside other values.
    func dictionaries(with key: String) -> [PDFValue] {
        var found: [PDFValue] = []
        func search(_ value: PDFValue) {
            switch value {
            case .array(let elements): for element in elements { search(element) }
            case .dictionary(let entries):
                if entries[key] != nil { found.append(value) }
                for entry in entries.values { search(entry) }
            default: break
            }
        }
        for object in objects { search(object.value) }
        return found
    }

    /// The stream with its filters undone, cut after `limit`. A JPEG or fax stays as it is. Nil for other filters.
    func content(of object: Object, limit: Int) -> [UInt8]? {
        guard var content = object.stream.map(Array.init), room > 0 else { return nil }
        for filter in resolved(object.value["Filter"] ?? object.value["F"])?.elements.prefix(4) ?? [] {
            switch resolved(filter)?.name {
            case "FlateDecode", "Fl": content = PDFFilters.inflate(content[...], limit: min(limit, room))
            case "ASCII85Decode", "A85": content = PDFFilters.fromBase85(content)
            case "ASCIIHexDecode", "AHx":
                var reader = PDFReader(content)
                content = reader.hexadecimalString()
            case "DCTDecode", "DCT", "CCITTFaxDecode", "CCF": break
            default: return nil
            }
        }
        room -= content.count
        return content.count > limit ? Array(content.prefix(limit)) : content
    }

    private func add(_ object: Object, number: Int) {
        positions[number] = objects.count
        objects.append(object)
        if objects.count >= Self.objectsMost || valueRoom < 0 { exceedsLimits = true }
    }

    /// §7.5.7: pairs of number and offset, and then the objects.
    private func unpack(_ container: Object) {
        guard !exceedsLimits, let content = content(of: container, limit: valueRoom + 1),
            let first = container.value["First"]?.count
        else { return }
        var index = PDFReader(Array(content.prefix(first)))
        while !exceedsLimits, let number = index.next()?.count, let offset = index.next()?.count {
            var reader = PDFReader(content, at: first + offset)
            guard let value = reader.next() else { continue }
            valueRoom -= reader.index - first - offset
            add(Object(value: value), number: number)
        }
    }

    /// The first number of `12 0 obj`.
    private static func number(before keyword: Int, in octets: [UInt8]) -> Int? {
        guard keyword > 0, octets[keyword - 1] <= UInt8(ascii: "9") else { return nil }
        let words = octets[max(0, keyword - 24)..<keyword].split { $0 &- 0x30 >= 10 }
        return words.dropLast().last.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
    }

    private static func stream(in octets: [UInt8], after keyword: Int, length: Int?) -> ArraySlice<UInt8> {
        let start = keyword + (octets.has("\r\n", at: keyword) ? 2 : keyword < octets.count ? 1 : 0)
        if let length, (0...2).contains(where: { octets.has("endstream", at: start + length + $0) }) {
            return octets[start..<start + length]
        }
        return octets[start..<(octets.find("endstream", from: start) ?? octets.count)]
    }
}
