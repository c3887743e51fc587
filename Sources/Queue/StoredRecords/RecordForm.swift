import FoundationEssentials
package import QueueEngine

/// The stored form of a type that is kept as a JSON object: its fields, and `recordVersion`.
///
/// Release 0.2.0 wrote no version, which means 1, and ignores that field. Within a version, a new field must be
/// optional. A higher version may be written only after `chappe store upgrade` (decision 33).
package struct RecordForm<Value: Codable>: Sendable {
    private let version: Int

    package init(version: Int) { self.version = version }

    package func octets(of value: Value) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        do { return Array(try encoder.encode(Versioned(version: version, value: value))) } catch {
            preconditionFailure("texts and numbers always encode")
        }
    }

    package func value(from octets: [UInt8]) throws(RecordError) -> Value {
        let data = Data(octets)
        let found = try Self.decoded(Head.self, from: data).recordVersion ?? 1
        guard found <= version else { throw .versionTooNew(found: found, known: version) }
        return try Self.decoded(Value.self, from: data)
    }

    /// The values of the notes under `prefix`. Those that cannot be read are kept and reported.
    package func values(under prefix: [UInt8], in store: any QueueStore) -> [Value] {
        var values: [Value] = []
        store.readRecords(under: prefix) { _, octets in values.append(try value(from: octets)) }
        return values
    }

    private static func decoded<Part: Decodable>(
        _ type: Part.Type, from data: Data
    ) throws(RecordError) -> Part {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        do { return try decoder.decode(type, from: data) } catch {
            let path: [any CodingKey] =
                switch error as? DecodingError {
                case .keyNotFound(let key, let context)?: context.codingPath + [key]
                case .typeMismatch(_, let context)?, .valueNotFound(_, let context)?,
                    .dataCorrupted(let context)?:
                    context.codingPath
                default: []
                }
            throw path.isEmpty ? .malformed : .field(path.map(\.stringValue).joined(separator: "."))
        }
    }
}

private struct Head: Codable {
    var recordVersion: Int?
}

/// Both parts write into the same object.
private struct Versioned<Value: Encodable>: Encodable {
    var version: Int
    var value: Value

    func encode(to encoder: any Encoder) throws {
        try value.encode(to: encoder)
        try Head(recordVersion: version).encode(to: encoder)
    }
}
