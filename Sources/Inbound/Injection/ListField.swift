import MailValues
import MessageFormat

/// Header fields such as List-Unsubscribe, whose URLs stand between `<` and `>` (RFC 2369 §2).
enum ListField {
    static func holdsURLs(_ name: String) -> Bool {
        name.lowercased().hasPrefix("list-") && name.lowercased() != "list-id"
    }

    /// Percent-encodes the values inside URLs. A value at the start of a URL is a URL itself, and keeps its syntax.
    static func escaped(_ pieces: [Template.Piece]) -> [Template.Piece] {
        var url: [UInt8]?
        return pieces.map { piece in
            let isPart = piece.source != .literal && url?.isEmpty == false
            let mayClose = piece.source == .literal || url == nil
            let isMailbox = url.map { $0.starts(with: "mailto:".utf8) && !$0.contains(0x3F) } ?? false
            var octets: [UInt8] = []
            for octet in piece.octets {
                guard url != nil, !(mayClose && octet == 0x3E) else {
                    url = octet == 0x3C ? [] : nil
                    octets.append(octet)
                    continue
                }
                // White space of the template is a folded line, and not a part of the URL.
                if piece.source == .literal, octet <= 0x20 { continue }
                let isPlain =
                    isPart
                    ? isUnreserved(octet) || isMailbox && octet == 0x40
                    : (0x21..<0x7F).contains(octet) && !"<>\"".utf8.contains(octet)
                octets += isPlain ? [octet] : [0x25] + Entity.hex(octet)
                url?.append(octet.loweredASCII)
            }
            return Template.Piece(octets: octets, source: piece.source)
        }
    }

    private static func isUnreserved(_ octet: UInt8) -> Bool {
        (0x61...0x7A).contains(octet | 0x20) || (0x30...0x39).contains(octet) || "-._~".utf8.contains(octet)
    }
}
