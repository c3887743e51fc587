/// The messages that a message carries as attachments or inline (RFC 2046 §5.2.1), such as one that a mail program forwards
/// "as attachment", or a saved `.eml` file. What is within them is left as it is.
package enum EnclosedMessages {
    private static let nestingDeepest = 16
    private static let partsMost = 256

    /// Each with its transfer encoding taken off, in their order. `message` is whole, with any kind of line ends.
    package static func of(_ message: [UInt8]) -> [[UInt8]] {
        var found: [[UInt8]] = []
        var partsLeft = partsMost
        search(message[...], isInDigest: false, depth: 0, &partsLeft, into: &found)
        return found
    }

    private static func search(
        _ part: ArraySlice<UInt8>, isInDigest: Bool, depth: Int, _ partsLeft: inout Int,
        into found: inout [[UInt8]]
    ) {
        guard partsLeft > 0 else { return }
        partsLeft -= 1
        let start = bodyStart(of: part)
        let header = PartHeader(Array(part[..<start]), isInDigest: isInDigest)
        let body = part[start...]
        if header.isMessage || isSavedMessage(header) {
            found.append(decoded(body, header.encoding))
        } else if case .multipart(let boundary, let isDigest) = header.content, depth < nestingDeepest {
            for each in parts(of: body, boundary) {
                search(each, isInDigest: isDigest, depth: depth + 1, &partsLeft, into: &found)
            }
        }
    }

    /// Some mail programs declare a saved message as application/octet-stream.
    private static func isSavedMessage(_ header: PartHeader) -> Bool {
        guard case .leaf = header.content else { return false }
        let part = MIMEPart(header: header, depth: 0, isHeaderCut: false, isTopOfMessage: false)
        return part.parameters().fileNames.first?.lowercased().hasSuffix(".eml") == true
    }

    /// Behind the first empty line.
    private static func bodyStart(of part: ArraySlice<UInt8>) -> Int {
        var start = part.startIndex
        while start < part.endIndex {
            let end = lineEnd(part, from: start)
            let isEmpty = part[start] == 0x0A || part[start] == 0x0D && end - start == 2
            start = end
            if isEmpty { break }
        }
        return start
    }

    /// Behind the next LF.
    private static func lineEnd(_ octets: ArraySlice<UInt8>, from start: Int) -> Int {
        octets[start...].firstIndex(of: 0x0A).map { $0 + 1 } ?? octets.endIndex
    }

    private static func parts(of body: ArraySlice<UInt8>, _ boundary: [UInt8]) -> [ArraySlice<UInt8>] {
        let delimiter = [0x2D, 0x2D] + boundary
        var parts: [ArraySlice<UInt8>] = []
        var begun: Int?
        var start = body.startIndex
        while start < body.endIndex {
            let end = lineEnd(body, from: start)
            defer { start = end }
            guard body[start] == 0x2D, body[start..<end].starts(with: delimiter) else { continue }
            var rest = body[start..<end].dropFirst(delimiter.count)
            let closes = rest.starts(with: [0x2D, 0x2D])
            if closes { rest = rest.dropFirst(2) }
            guard rest.allSatisfy({ $0.isBlank || $0 == 0x0D || $0 == 0x0A }) else { continue }
            if let begun { parts.append(withoutLineEnd(body[begun..<start])) }
            begun = closes ? nil : end
            if closes { return parts }
        }
        // Cut off: what is there counts.
        if let begun { parts.append(body[begun...]) }
        return parts
    }

    /// The line end before a delimiter is part of it.
    private static func withoutLineEnd(_ part: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var part = part
        if part.last == 0x0A { part = part.dropLast() }
        if part.last == 0x0D { part = part.dropLast() }
        return part
    }

    private static func decoded(_ body: ArraySlice<UInt8>, _ encoding: TransferDecoder.Encoding) -> [UInt8] {
        guard encoding != .identity else { return Array(body) }
        var decoder = TransferDecoder(encoding)
        var octets: [UInt8] = []
        body.withUnsafeBytes { decoder.decode($0) { octets.append(contentsOf: $0) } }
        decoder.finish { octets.append(contentsOf: $0) }
        return octets
    }
}
