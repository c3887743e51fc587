import AdminProtocol
import FilterValues
import MessageAnalysis

/// A message as plain text, with its parts and links listed.
struct MessagePreview: Codable, Sendable {
    struct Part: Codable {
        var type: String
        var name: String?
        var sizeOctets: Int
        var depth: Int
    }

    struct Link: Codable {
        var shown: String
        var target: String
    }

    static let textOctetsLongest = 64 * 1024
    static let itemsMost = 100

    var schema = AdminAPI.schema
    var header: String
    var text: String
    var isCut: Bool
    var parts: [Part] = []
    var links: [Link]

    init(_ octets: [UInt8]) {
        func text(_ octets: some Collection<UInt8>, _ limit: Int = 500) -> String {
            String(decoding: octets.prefix(limit), as: UTF8.self)
        }
        let view = MessageView(MessageOctets(octets))
        // Mail programs show the HTML alternative.
        let body = view.texts.filter { !$0.isAttached }
        let visible = (body.contains { $0.html != nil } ? body.filter { $0.html != nil } : body).map(
            \.visible
        ).joined(separator: [0x0A, 0x0A])
        header = text(view.rawHeader, Self.textOctetsLongest)
        self.text = text(Array(visible), Self.textOctetsLongest)
        isCut = Array(visible).count > Self.textOctetsLongest
        links = view.links.prefix(Self.itemsMost).map {
            Link(shown: text($0.shownText), target: text($0.url))
        }
        for part in view.parts.prefix(Self.itemsMost) {
            let depth = part.parent.map { parts[$0].depth + 1 } ?? 0
            parts.append(
                Part(
                    type: text(part.type.utf8), name: part.fileName.map { text($0.utf8) },
                    sizeOctets: part.sizeOctets, depth: depth))
        }
    }
}
