import AdminProtocol
import MailValues

typealias JSONObject = [String: Any]

/// Derives JSON Schemas from `Decodable` types, by recording what their `init(from:)` asks for.
///
/// An enum must be `CaseIterable`, and a type must not contain itself.
final class Schemas {
    /// The schemas of objects, by the full names of their types.
    private(set) var named: [String: JSONObject] = [:]

    /// The fields of an `ObjectBody` in the route that is being described.
    var object: ObjectOutline?

    /// The sample is any value of the type. The enclosing type needs one to go on decoding.
    func describe(_ type: Any.Type) throws -> (schema: JSONObject, sample: Any?) {
        guard let type = type as? any Decodable.Type else { return ([:], nil) }
        if type == Bool.self { return (["type": "boolean"], false) }
        if type == String.self { return (["type": "string"], "") }
        if type == ObjectBody.self { return (objectSchema(isPatch: false), ObjectBody()) }
        if type == ObjectPatch.self { return (objectSchema(isPatch: true), ObjectPatch([:])) }
        if type == Moment.self {
            return (["type": "string", "format": "date-time"], Moment(Timestamp(seconds: 0)))
        }
        if let number = type as? any Numeric.Type {
            return (["type": type is any BinaryInteger.Type ? "integer" : "number"], number.init(exactly: 0))
        }
        if let map = type as? any JSONMap.Type { return try map.describe(in: self) }
        if let cases = (type as? any CaseIterable.Type)?.allCases as? [any RawRepresentable] {
            return (["enum": cases.map { $0.rawValue as Any }], cases.first)
        }
        let recorder = Recorder(self)
        let words = String(reflecting: type).split { !$0.isLetter && !$0.isNumber }
        let name =
            object.flatMap { type == ObjectPage.self ? "\($0.kind)-page" : nil }
            ?? words.joined(separator: ".")
        let sample = try type.init(from: recorder)
        if let one = recorder.single {
            return (recorder.isArray ? ["type": "array", "items": one] : one, sample)
        }
        let required = recorder.fields.keys.filter { !recorder.optional.contains($0) }.sorted()
        named[name] = ["type": "object", "properties": recorder.fields, "required": required]
        return (["$ref": "#/components/schemas/\(name)"], sample)
    }

    private static func orNull(_ schema: JSONObject) -> JSONObject {
        let choices: [JSONObject] = [schema, ["type": "null"]]
        return ["anyOf": choices]
    }

    /// In a patch, null removes a field or a row of a table.
    private func objectSchema(isPatch: Bool) -> JSONObject {
        guard let object else { return ["type": "object"] }
        var properties: [String: JSONObject] = [:]
        for field in ObjectOutline.common + object.fields {
            var schema: JSONObject =
                switch field.form {
                case .text: ["type": "string"]
                case .number: ["type": "integer", "minimum": 0]
                case .flag: ["type": "boolean"]
                case .list: ["type": "array", "items": ["type": "string"]]
                case .table: ["type": "object", "additionalProperties": ["type": "string"]]
                }
            if let choices = field.choices {
                schema[field.form == .list ? "items" : "enum"] =
                    field.form == .list ? ["type": "string", "enum": choices] as JSONObject : choices
            }
            if isPatch, field.form == .table {
                schema["additionalProperties"] = Self.orNull(["type": "string"])
            }
            if isPatch, field.access != .secret { schema = Self.orNull(schema) }
            schema["description"] = field.help
            if field.access == .shown { schema["readOnly"] = true }
            properties[field.name] = schema
        }
        let name = isPatch ? "\(object.kind)-patch" : object.kind
        named[name] = [
            "type": "object", "description": object.summary, "properties": properties,
            "additionalProperties": false,
        ]
        return ["$ref": "#/components/schemas/\(name)"]
    }
}

private protocol JSONMap {
    static func describe(in schemas: Schemas) throws -> (JSONObject, Any?)
}

extension Dictionary: JSONMap where Key == String, Value: Decodable {
    fileprivate static func describe(in schemas: Schemas) throws -> (JSONObject, Any?) {
        (["type": "object", "additionalProperties": try schemas.describe(Value.self).schema], Self())
    }
}

/// As an array, it has one element.
private final class Recorder: Decoder, SingleValueDecodingContainer, UnkeyedDecodingContainer {
    static let unsupported = AdminProblem(.internalError, "a type of the API has no JSON Schema")

    let schemas: Schemas
    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]
    let count: Int? = 1
    var isArray = false
    var single: JSONObject?
    var fields: [String: JSONObject] = [:]
    var optional: Set<String> = []

    init(_ schemas: Schemas) { self.schemas = schemas }

    var isAtEnd: Bool { single != nil }
    var currentIndex: Int { isAtEnd ? 1 : 0 }

    func container<Key>(keyedBy: Key.Type) -> KeyedDecodingContainer<Key> { .init(Fields(recorder: self)) }
    func unkeyedContainer() -> any UnkeyedDecodingContainer {
        isArray = true
        return self
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func superDecoder() throws -> any Decoder { throw Self.unsupported }
    func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Self.unsupported }
    func nestedContainer<K>(keyedBy: K.Type) throws -> KeyedDecodingContainer<K> { throw Self.unsupported }
    func decodeNil() -> Bool { false }
    func decode<Value: Decodable>(_: Value.Type) throws -> Value { try sample(schema: &single) }

    func sample<Value: Decodable>(schema: inout JSONObject?) throws -> Value {
        let described = try schemas.describe(Value.self)
        guard let sample = described.sample as? Value else { throw Self.unsupported }
        schema = described.schema
        return sample
    }
}

private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let recorder: Recorder
    let codingPath: [any CodingKey] = []
    let allKeys: [Key] = []

    /// `decodeIfPresent` asks this first.
    func contains(_ key: Key) -> Bool {
        recorder.optional.insert(key.stringValue)
        return true
    }

    func decode<Value: Decodable>(_: Value.Type, forKey key: Key) throws -> Value {
        try recorder.sample(schema: &recorder.fields[key.stringValue])
    }

    func decodeNil(forKey: Key) -> Bool { false }
    func superDecoder() throws -> any Decoder { throw Recorder.unsupported }
    func superDecoder(forKey: Key) throws -> any Decoder { throw Recorder.unsupported }
    func nestedUnkeyedContainer(forKey: Key) throws -> any UnkeyedDecodingContainer {
        throw Recorder.unsupported
    }
    func nestedContainer<Inner>(keyedBy: Inner.Type, forKey: Key) throws -> KeyedDecodingContainer<Inner> {
        throw Recorder.unsupported
    }
}
