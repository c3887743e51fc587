/// Outlook's winmail.dat ([MS-OXTNEF] §2.1.3).
extension PackedFiles {
    private enum Attribute: Int {
        case newAttachment = 0x9002
        case title = 0x8010
        case transportName = 0x9001
        case data = 0x800F
        case properties = 0x9005
    }

    private static let dataProperty = 0x3701
    /// The short name, the long name and the extension.
    private static let nameProperties = [0x3704, 0x3707, 0x3703]
    private static let namesMost = 8
    private static let (objectType, unicodeType, multipleValues) = (0x0D, 0x1F, 0x1000)

    /// Each attribute has a level, an id, a type, a length, a value and a checksum.
    mutating func readTNEF(_ octets: ArraySlice<UInt8>, depth: Int) {
        guard depth < ViewLimits.messagesDeepest else { return isIncomplete = true }
        var (rest, file) = (octets.dropFirst(6), File?.none)
        // Outlook may add a line end after the last attribute.
        while rest.count >= 9, files.count <= Self.filesMost {
            _ = rest.take(1)
            let (attribute, _, length) = (
                Attribute(rawValue: rest.takeNumber(2)), rest.take(2), rest.takeNumber(4)
            )
            let value = rest.take(length)
            _ = rest.take(2)
            if value.count < length { isIncomplete = true }
            guard let attribute else { continue }
            var current = file ?? File()
            file = nil
            switch attribute {
            case .newAttachment:
                if current != File() { add(current) }
                current = File()
            case .title, .transportName: Self.add(name: value, isUnicode: false, to: &current)
            case .data: add(content: value, to: &current, depth: depth)
            case .properties: readProperties(value, into: &current, depth: depth)
            }
            file = current
        }
        if let file, file != File() { add(file) }
    }

    /// §2.1.3.4
    private mutating func readProperties(_ octets: ArraySlice<UInt8>, into file: inout File, depth: Int) {
        var rest = octets
        for _ in 0..<rest.takeNumber(4) {
            let (type, id) = (rest.takeNumber(2), rest.takeNumber(2))
            if id >= 0x8000 {
                // A named property has a GUID, and then a number or a text.
                _ = rest.take(16)
                _ = rest.takeNumber(4) == 0 ? rest.take(4) : rest.takeSized()
            }
            let base = type & ~Self.multipleValues
            let size = Self.fixedSize(of: base)
            guard size != nil || [Self.objectType, 0x1E, Self.unicodeType, 0x102].contains(base) else {
                return isIncomplete = true
            }
            for _ in 0..<(size == nil || type != base ? rest.takeNumber(4) : 1) {
                guard !rest.isEmpty else { return isIncomplete = true }
                let value = size.map { rest.take($0) } ?? rest.takeSized()
                if id == Self.dataProperty, size == nil {
                    // An object begins with the GUID of its interface.
                    add(content: value.dropFirst(base == Self.objectType ? 16 : 0), to: &file, depth: depth)
                } else if Self.nameProperties.contains(id), size == nil {
                    Self.add(name: value, isUnicode: base == Self.unicodeType, to: &file)
                }
            }
        }
    }

    /// With the padding to four octets.
    private static func fixedSize(of type: Int) -> Int? {
        switch type {
        case 0x01...0x04, 0x0A, 0x0B: 4
        case 0x05...0x07, 0x14, 0x40: 8
        case 0x48: 16
        default: nil
        }
    }

    private mutating func add(content: ArraySlice<UInt8>, to file: inout File, depth: Int) {
        if FileFormat(leading: Array(content.prefix(8))) == .tnef {
            // An attached message is named after its subject, which may end in "Node.js".
            file.names = []
            readTNEF(content, depth: depth + 1)
        } else if file.content.isEmpty {
            file.content = Array(content)
        } else if !content.isEmpty {
            add(File(names: file.names, content: Array(content)))
        }
    }

    private static func add(name octets: ArraySlice<UInt8>, isUnicode: Bool, to file: inout File) {
        var (rest, units) = (octets, [UInt16]())
        while case let unit = rest.takeNumber(isUnicode ? 2 : 1), unit != 0 { units.append(UInt16(unit)) }
        let name = String(decoding: units, as: UTF16.self)
        guard !name.isEmpty, !file.names.contains(where: { $0.hasSuffix(name) }) else { return }
        // The last name is the one that Outlook shows, so the limit drops the first.
        file.names = [name] + file.names.prefix(namesMost - 1)
    }
}

extension ArraySlice<UInt8> {
    /// Fewer octets at the end.
    fileprivate mutating func take(_ length: Int) -> Self {
        defer { self = dropFirst(length) }
        return prefix(length)
    }

    /// Little-endian.
    fileprivate mutating func takeNumber(_ length: Int) -> Int {
        take(length).reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    /// A length, a value, and padding to four octets.
    fileprivate mutating func takeSized() -> Self {
        let length = takeNumber(4)
        return take((length + 3) & ~3).prefix(length)
    }
}
