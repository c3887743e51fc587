import CustomerObjects
import FoundationEssentials

/// The old and new values that an entry carries for people. No member needs them to apply it.
extension LogEntry {
    /// With the longest record, the entry still fits into one call.
    static let fieldOctetsMost = 32 << 10
    /// A large import is described only by its first objects.
    static let objectsDescribed = 20

    var fieldChanges: [FieldChange] {
        fieldTexts.compactMap { try? JSONDecoder().decode(FieldChange.self, from: Data($0.utf8)) }
    }

    /// Call it before the records are applied.
    mutating func describeFields(replacing directory: CustomerDirectory) {
        let changes = records.prefix(Self.objectsDescribed).flatMap { new in
            directory[new.key].map { FieldChange.all(from: $0, to: new) } ?? []
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        var room = Self.fieldOctetsMost
        for change in changes {
            guard let json = try? encoder.encode(change), json.count < room else { continue }
            room -= json.count + 1
            fieldTexts.append(String(decoding: json, as: UTF8.self))
        }
    }
}
