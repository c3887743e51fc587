/// Changes to some fields of a customer object, as a JSON merge patch (RFC 7396).
package struct ObjectPatch: Codable, Sendable {
    package enum Edit: Codable, Sendable {
        case value(ObjectBody.Value)
        /// Changes to the rows of a table. Nil removes the row.
        case rows([String: String?])
        case removal

        package init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            if container.decodeNil() {
                self = .removal
            } else if let rows = try? container.decode([String: String?].self) {
                self = .rows(rows)
            } else {
                self = .value(try container.decode(ObjectBody.Value.self))
            }
        }

        package func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            switch self {
            case .value(let value): try container.encode(value)
            case .rows(let rows): try container.encode(rows)
            case .removal: try container.encodeNil()
            }
        }
    }

    package var edits: [String: Edit]

    /// The fields that it sets as a whole.
    package var values: ObjectBody {
        var body = ObjectBody()
        for case (let name, .value(let value)) in edits { body.fields[name] = value }
        return body
    }

    package init(_ edits: [String: Edit]) { self.edits = edits }

    package init(from decoder: any Decoder) throws {
        edits = try [String: Edit?](from: decoder).mapValues { $0 ?? Edit.removal }
    }

    package func encode(to encoder: any Encoder) throws { try edits.encode(to: encoder) }
}
