import HTTPMessages
import MailValues

/// A text with placeholders such as `{{ name }}` and `{{ order.id }}`. That is the supported part of Jinja.
struct Template: Sendable {
    /// A run of the rendered text.
    struct Piece: Sendable {
        enum Source: Sendable {
            /// The template itself, which may contain syntax.
            case literal
            /// A user's text, which must stay text.
            case value
            /// `to_header`, which is an address with its name already.
            case address
        }

        var octets: [UInt8]
        var source: Source
    }

    private enum Part: Sendable {
        case fixed(Piece)
        case placeholder([String])
    }

    private var parts: [Part] = []

    /// - Parameter source: what the text outside of placeholders counts as.
    init(
        _ text: [UInt8], isStatic: Bool, at place: String, source: Piece.Source = .literal
    ) throws(RequestError) {
        var rest = text[...]
        while !isStatic, let start = rest.indices.dropLast().first(where: { Self.opens(rest, at: $0) }) {
            let inner = rest[(start + 2)...].prefix { $0 != 0x7D }
            let path = inner.trimmed.split(separator: 0x2E, omittingEmptySubsequences: false)
            guard rest[start + 1] == 0x7B, rest[inner.endIndex...].starts(with: "}}".utf8),
                path.allSatisfy({ !$0.isEmpty && $0.allSatisfy(Self.isInName) })
            else {
                let shown = String(decoding: rest[start...].prefix(30), as: UTF8.self).printable(limit: 30)
                throw RequestError(
                    422,
                    "`\(place)` has template syntax that is not supported, at `\(shown)`; use only placeholders such "
                        + "as {{ name }}, or set `template_dialect` to Static")
            }
            parts.append(.fixed(Piece(octets: Array(rest[..<start]), source: source)))
            parts.append(.placeholder(path.map { String(decoding: $0, as: UTF8.self) }))
            rest = rest[(inner.endIndex + 2)...]
        }
        parts.append(.fixed(Piece(octets: Array(rest), source: source)))
    }

    init(_ pieces: [Piece]) { parts = pieces.map(Part.fixed) }

    /// `"this text" <address>`, or the address alone if the text is empty.
    func asName(of address: String) -> Template {
        func literal(_ text: String) -> Part { .fixed(Piece(octets: Array(text.utf8), source: .literal)) }
        var whole = self
        if parts.count == 1, case .fixed(let piece) = parts[0], piece.octets.isEmpty {
            whole.parts = [literal(address)]
        } else {
            whole.parts = [literal("\"")] + parts + [literal("\" <\(address)>")]
        }
        return whole
    }

    var hasPlaceholders: Bool { parts.contains { if case .placeholder = $0 { true } else { false } } }

    func pieces(with variables: inout Variables) throws(RecipientError) -> [Piece] {
        var pieces: [Piece] = []
        for part in parts {
            switch part {
            case .fixed(let piece): pieces.append(piece)
            case .placeholder(let path): pieces.append(try variables.piece(at: path))
            }
        }
        return pieces
    }

    /// `{{`, `{%` or `{#`
    private static func opens(_ text: ArraySlice<UInt8>, at index: Int) -> Bool {
        text[index] == 0x7B && [0x7B, 0x25, 0x23].contains(text[index + 1])
    }

    private static func isInName(_ octet: UInt8) -> Bool {
        (0x61...0x7A).contains(octet | 0x20) || (0x30...0x39).contains(octet) || octet == 0x5F
            || octet >= 0x80
    }
}

/// The values of the placeholders for one recipient.
struct Variables {
    var address: String
    var name: String?
    var own: [String: JSON]
    var common: [String: JSON]
    /// Stops a request whose few values are repeated until they fill the memory.
    var octetsLeft: Int

    mutating func piece(at path: [String]) throws(RecipientError) -> Template.Piece {
        let piece =
            path == ["to_header"]
            ? Template.Piece(octets: HeaderText.mailbox(address, name: name), source: .address)
            : Template.Piece(octets: Array(try text(at: path).utf8), source: .value)
        octetsLeft -= piece.octets.count
        guard octetsLeft >= 0 else { throw .tooLarge }
        return piece
    }

    private func text(at path: [String]) throws(RecipientError) -> String {
        if path == ["email"] { return address }
        if path == ["name"], let name { return name }
        let given = [own[path[0]], common[path[0]]].compactMap { $0 }.first { $0 != .null }
        var value = given ?? (path == ["name"] ? JSON.text("") : nil)
        for key in path.dropFirst() {
            if case .object(let members) = value { value = members[key] } else { value = nil }
        }
        switch value {
        case .text(let text), .number(let text): return text
        case .flag(let flag): return "\(flag)"
        case .null?, .list, .object, nil:
            let name = path.joined(separator: ".").printable(limit: 100)
            throw RecipientError(
                Reply(554, EnhancedStatus(5, 6, 0), "The substitution `\(name)` is missing or not text"))
        }
    }
}
