import Charsets
import FilterValues
import MessageChanges
import MessageFormat
import Testing

/// A message after some changes. Tests write and read it with LF; it is changed with CRLF.
struct Sample: LeafTaker {
    static let head = "Received: from pc ([192.0.2.1])\n\tby mx;\n\tdate\n"

    let message: ChangedMessage
    /// Without the head.
    let text: String
    private var parts: [(charset: String?, octets: [UInt8])] = []

    /// The decoded leaves.
    var leaves: [String] { parts.map { Self.text(Charset.decode($0.octets, label: $0.charset).utf8) } }

    init(_ text: String, _ changes: Change..., signed: Set<String> = [], pieceOctets: Int = 1 << 30) throws {
        let octets = Self.octets(text)
        let start = HeaderScan(octets).sectionEnd
        let pieces = stride(from: start, to: octets.count, by: pieceOctets).map {
            Array(octets[$0...].prefix(pieceOctets))
        }
        let result = ChangedMessage(
            start: [Self.octets(Self.head), Array(octets[..<start])],
            rest: MessageOctets(pieceCount: pieces.count) { pieces[$0] }, changes: changes,
            signedFields: signed,
            boundary: "new")
        let message = try #require(result)
        let body = (0..<message.body.pieceCount).flatMap { message.body.piece($0) ?? [] }
        #expect(message.newBodyOctets ?? octets.count - start == body.count)
        (self.message, self.text) = (message, Self.text(message.header + body))
        var walk = MIMEWalk()
        walk.take(message.header + body, &self)
        walk.finish(&self)
    }

    mutating func began(_ part: MIMEPart) {
        if part.leafKind != nil { parts.append((part.parameters().charset, [])) }
    }
    mutating func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {
        parts[parts.count - 1].octets += octets
    }
    func ended(_ kind: MIMEWalk.LeafKind) {}

    static func octets(_ text: String) -> [UInt8] { text.utf8.flatMap { $0 == 0x0A ? [0x0D, 0x0A] : [$0] } }
    static func text(_ octets: [UInt8]) -> String {
        String(decoding: octets.filter { $0 != 0x0D }, as: UTF8.self)
    }
}

func rule(_ set: (inout Change) -> Void) -> Change {
    var change = Change(name: "r")
    set(&change)
    return change
}

func banner(_ text: String) -> Change { rule { $0.banner = Notice(.banner, text: text, html: text) } }
func disclaimer(_ text: String) -> Change {
    rule { $0.disclaimer = Notice(.disclaimer, text: text, html: text) }
}

func part(_ type: String, _ body: String, encoding: String? = nil) -> String {
    "Content-Type: \(type)\n" + (encoding.map { "Content-Transfer-Encoding: \($0)\n" } ?? "") + "\n" + body
}

/// The subtype is also the boundary.
func multipart(_ subtype: String, _ parts: String...) -> String {
    part(
        "multipart/\(subtype); boundary=\(subtype)",
        parts.map { "--\(subtype)\n\($0)\n" }.joined() + "--\(subtype)--\n")
}
