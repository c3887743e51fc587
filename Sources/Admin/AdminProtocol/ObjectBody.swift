/// The fields of one kind of customer object. Checks, the OpenAPI schema, the command's help and the page's forms use it.
package struct ObjectOutline: Codable, Sendable {
    package struct Field: Codable, Sendable {
        package enum Form: String, Codable, Sendable, CaseIterable { case text, number, flag, list, table }

        package enum Access: String, Codable, Sendable, CaseIterable {
            case usual
            /// A tenant can read it, but not change it.
            case provider
            /// It is not shown. A change that leaves it out keeps its value.
            case secret
            /// The node computes it, and ignores it in a request.
            case shown
        }

        package var name: String
        package var form: Form
        package var help: String
        package var choices: [String]?
        package var access: Access

        package init(
            _ name: String, _ form: Form, _ help: String, choices: [String]? = nil, _ access: Access = .usual
        ) {
            (self.name, self.form, self.help) = (name, form, help)
            (self.choices, self.access) = (choices, access)
        }
    }

    /// The fields that every object has.
    package static let common: [Field] = [
        Field("name", .text, "The name. In a PUT or PATCH, the path decides."),
        Field("tenant", .text, "The tenant that owns the object. Without one, the provider owns it."),
        Field(
            "version", .number,
            "If a PUT or PATCH has it, the object must still have this version; 0: it must be new."
        ),
        Field("changedAt", .text, "Time of the last change.", .shown),
        Field("changedBy", .text, "Author of the last change.", .shown),
        Field(
            "origin", .text,
            "`file` for an object of the configuration, `order` for an entry of `chappe allow` or `block`. Both are read-only.",
            .shown),
        Field("file", .text, "Where such an object is written. A tenant does not see it.", .shown),
    ]

    package var kind: String
    /// Below `AdminAPI.root`.
    package var path: String
    package var summary: String
    /// What the name of an object is.
    package var naming: String
    package var fields: [Field]

    package init(_ kind: String, path: String, _ summary: String, naming: String, _ fields: [Field]) {
        (self.kind, self.path, self.summary) = (kind, path, summary)
        (self.naming, self.fields) = (naming, fields)
    }
}

/// A customer object in the API. A field that is null counts as absent.
package struct ObjectBody: Codable, Sendable, Equatable {
    package enum Value: Sendable, Equatable {
        case text(String)
        case number(Int64)
        case flag(Bool)
        case list([String])
        case table([String: String])
    }

    package static let orderOrigin = "order"

    package var fields: [String: Value]

    package var isOrder: Bool { text("origin") == Self.orderOrigin }

    package init(_ fields: [String: Value] = [:]) { self.fields = fields }

    package init(from decoder: any Decoder) throws {
        fields = try [String: Value?](from: decoder).compactMapValues { $0 }
    }

    package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }

    package func text(_ name: String) -> String? {
        if case .text(let text)? = fields[name] { text } else { nil }
    }
}

extension ObjectBody.Value: Codable, CustomStringConvertible {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let text = try? container.decode(String.self) {
            self = .text(text)
        } else if let list = try? container.decode([String].self) {
            self = .list(list)
        } else if let flag = try? container.decode(Bool.self) {
            self = .flag(flag)
        } else if let number = try? container.decode(Int64.self) {
            self = .number(number)
        } else {
            self = .table(try container.decode([String: String].self))
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .text(let text): try container.encode(text)
        case .number(let number): try container.encode(number)
        case .flag(let flag): try container.encode(flag)
        case .list(let list): try container.encode(list)
        case .table(let table): try container.encode(table)
        }
    }

    package var description: String {
        switch self {
        case .text(let text): text
        case .number(let number): "\(number)"
        case .flag(let flag): "\(flag)"
        case .list(let list): list.joined(separator: ", ")
        case .table(let table):
            table.sorted { $0.key < $1.key }.map { "\($0): \($1)" }.joined(separator: "; ")
        }
    }
}

/// A part of a listing, in the order of the names.
package struct ObjectPage: Codable, Sendable {
    package var schema = AdminAPI.schema
    package var items: [ObjectBody] = []
    /// The cursor of the next page.
    package var next: String?

    package init() {}
}
