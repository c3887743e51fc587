import Cryptography
import HTTPMessages
import MailValues
import MessageFormat

/// Writes MIME entities: their Content- fields, a blank line, and the encoded body.
enum Entity {
    /// Octets of a media type with its parameters, of a file name, and of a Content-ID.
    static let labelOctetsLongest = 255
    /// With CRLF (RFC 2045 §2.8).
    private static let lineOctetsLongest = 1000
    private static let hexDigits = Array("0123456789ABCDEF".utf8)

    static func text(_ text: [UInt8], type: String) -> [UInt8] {
        "Content-Type: \(type); charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n".utf8
            + quotedPrintable(withCRLF(text))
    }

    /// A single part stands alone.
    static func multipart(_ subtype: String, _ parts: [[UInt8]]) -> [UInt8] {
        guard parts.count > 1 else { return parts.first ?? [] }
        let boundary = boundary(subtype, parts)
        var entity = Array("Content-Type: multipart/\(subtype); boundary=\"\(boundary)\"\r\n".utf8)
        // RFC 2045 §6.4
        if parts.contains(where: hasEightBit) { entity += "Content-Transfer-Encoding: 8bit\r\n".utf8 }
        for part in parts {
            entity += "\r\n--\(boundary)\r\n".utf8
            entity += part
        }
        return entity + "\r\n--\(boundary)--\r\n".utf8
    }

    /// `=_` cannot occur in an encoded body. An attached message can have the usual boundary, but not its own digest.
    private static func boundary(_ subtype: String, _ parts: [[UInt8]]) -> String {
        let usual = Array("--=_\(subtype)".utf8)
        let isUsed = parts.contains { part in
            part.indices.contains { part[$0] == 0x2D && part[$0...].starts(with: usual) }
        }
        guard isUsed else { return "=_\(subtype)" }
        let digest = SHA256.digest(of: Array(parts.joined())).prefix(16)
        return "=_" + String(decoding: digest.flatMap(hex), as: UTF8.self)
    }

    private static func hasEightBit(_ octets: [UInt8]) -> Bool { octets.contains { $0 >= 0x80 } }

    static func attachment(_ members: Members) throws(RequestError) -> (entity: [UInt8], isInline: Bool) {
        var type = try members.requiredText("content_type")
        guard let parsed = ContentType(ArraySlice(type.utf8)), !parsed.name.hasPrefix("multipart/"),
            type == type.printable(limit: labelOctetsLongest)
        else {
            throw members.error("content_type", "must be a media type such as image/png, and not multipart")
        }
        var data = Array(try members.requiredText("data").utf8)
        if try members.flag("base64") {
            guard let decoded = Base64.decode(data.filter { $0 > 0x20 }) else {
                throw members.error("data", "is not valid Base64")
            }
            data = decoded
        } else if parsed.name.hasPrefix("text/"), parsed.parameters["charset"] == nil {
            type += "; charset=utf-8"
        }
        let id = try members.text("content_id")?.filter { $0 != "<" && $0 != ">" }
        guard id == id?.printable(limit: labelOctetsLongest) else {
            throw members.error("content_id", "must be at most \(labelOctetsLongest) ASCII characters")
        }
        // RFC 2046 §5.2.1 forbids Base64 for an attached message. The types message/global… allow it.
        let isMessage = parsed.name.hasPrefix("message/") && !parsed.name.hasPrefix("message/global")
        let encoding = !isMessage ? "base64" : hasEightBit(data) ? "8bit" : "7bit"
        var entity = Array(
            ("Content-Type: \(type)\r\nContent-Transfer-Encoding: \(encoding)\r\n"
                + (id.map { "Content-ID: <\($0)>\r\n" } ?? "")
                + "Content-Disposition: \(id == nil ? "attachment" : "inline")\(try fileName(members))\r\n\r\n")
                .utf8)
        if isMessage { return (entity + (try lines(of: data, members)), id != nil) }
        let encoded = Base64.encode(data)
        for start in stride(from: 0, to: encoded.count, by: 76) {
            entity += encoded[start...].prefix(76) + [0x0D, 0x0A]
        }
        return (entity, id != nil)
    }

    private static func lines(of message: [UInt8], _ members: Members) throws(RequestError) -> [UInt8] {
        let text = withCRLF(message.last == 0x0A ? message : message + [0x0A])
        guard !text.contains(0), text.split(separator: 0x0A).allSatisfy({ $0.count < lineOctetsLongest })
        else {
            throw members.error(
                "data",
                "is a message with a NUL byte or too long a line; attach it as application/octet-stream")
        }
        return text
    }

    /// RFC 2231 §4
    private static func fileName(_ members: Members) throws(RequestError) -> String {
        guard let name = try members.text("file_name")?.utf8 else { return "" }
        guard name.count <= labelOctetsLongest else {
            throw members.error("file_name", "is longer than \(labelOctetsLongest) bytes")
        }
        if name.allSatisfy({ (0x20..<0x7F).contains($0) && $0 != 0x3D }) {
            return ";\r\n filename=" + String(decoding: HeaderText.quoted(Array(name)), as: UTF8.self)
        }
        let escaped = name.flatMap {
            (0x61...0x7A).contains($0 | 0x20) || $0 == 0x2E ? [$0] : [0x25] + hex($0)
        }
        return ";\r\n filename*=UTF-8''" + String(decoding: escaped, as: UTF8.self)
    }

    static func hex(_ octet: UInt8) -> [UInt8] {
        [hexDigits[Int(octet >> 4)], hexDigits[Int(octet & 15)]]
    }

    /// Every CR, LF and CRLF becomes CRLF.
    static func withCRLF(_ text: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(text.count + text.count / 16)
        var previous: UInt8 = 0
        for octet in text {
            if octet == 0x0D || octet == 0x0A && previous != 0x0D {
                result.append(0x0D)
                result.append(0x0A)
            } else if octet != 0x0A {
                result.append(octet)
            }
            previous = octet
        }
        return result
    }

    /// RFC 2045 §6.7, for a text whose lines end with CRLF.
    private static func quotedPrintable(_ text: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var column = 0
        for (index, octet) in text.enumerated() {
            guard octet != 0x0D, octet != 0x0A else {
                result.append(octet)
                column = 0
                continue
            }
            if column > 72 {
                result += "=\r\n".utf8
                column = 0
            }
            let endsLine = index + 1 == text.count || text[index + 1] == 0x0D
            let isPlain = octet == 0x20 ? !endsLine : (0x21..<0x7F).contains(octet) && octet != 0x3D
            if isPlain { result.append(octet) } else { result += [0x3D] + hex(octet) }
            column += isPlain ? 1 : 3
        }
        return result
    }
}
