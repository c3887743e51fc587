import Bounces
package import CustomerObjects
import FoundationEssentials
package import MailValues

/// What erasures leave of the log of changes.
extension Erasures {
    /// The fields of a domain that have its addresses without the domain.
    private static let localFields = ["recipients", "aliases"]

    /// The octets of a record without the erased addresses.
    package func masking(_ record: ObjectRecord, at time: Timestamp) -> [UInt8] {
        let octets = masking(record.octets, of: record.tenant, at: time)
        guard record.kind == .domain else { return octets }
        let lines = octets.split(separator: 0x0A).map { line -> [UInt8] in
            let name = line.prefix { $0 != 0x09 }
            guard Self.localFields.contains(String(decoding: name, as: UTF8.self)) else { return Array(line) }
            return name + masking(localParts: Array(line[name.endIndex...]), of: record, at: time)
        }
        return Array(lines.joined(separator: [0x0A]))
    }

    private func masking(localParts text: [UInt8], of domain: ObjectRecord, at time: Timestamp) -> [UInt8] {
        text.split(omittingEmptySubsequences: false) { "\t ,:".utf8.contains($0) }.flatMap {
            word -> [UInt8] in
            let address = ListAddress("\(String(decoding: word, as: UTF8.self))@\(domain.name)")
            let isErased = address.map { covers($0, of: domain.tenant, at: time) } == true
            return (isErased ? Array(AddressText.mask.utf8) : Array(word)) + text[word.endIndex...].prefix(1)
        }
    }

    private func rest(ofField text: String, in entry: LogEntry) -> String? {
        guard let change = try? JSONDecoder().decode(FieldChange.self, from: Data(text.utf8)),
            let record = entry.records.first(where: { "\($0.key.kind) \($0.key.name)" == change.object })
        else { return masking(text, of: nil, at: entry.at) }
        guard !covers(tenant: record.tenant, at: entry.at) else { return nil }
        func masked(_ value: String) -> String {
            guard record.kind == .domain, Self.localFields.contains(change.field) else { return value }
            return String(
                decoding: masking(localParts: Array(value.utf8), of: record, at: entry.at), as: UTF8.self)
        }
        var new = change
        (new.old, new.new) = (change.old.map(masked), change.new.map(masked))
        let json =
            new == change
            ? text : (try? JSONEncoder().encode(new)).map { String(decoding: $0, as: UTF8.self) }
        return json.map { masking($0, of: record.tenant, at: entry.at) }
    }

    private func rest(of record: ObjectRecord, at time: Timestamp) -> ObjectRecord? {
        guard !covers(tenant: record.tenant, at: time) else { return nil }
        return ObjectRecord(octets: masking(record, at: time))
    }

    func rest(of entry: LogEntry) -> LogEntry {
        let owners = Set(entry.listed.map(\.tenant))
        let owner = owners.count == 1 ? owners.first ?? nil : nil
        guard !covers(tenant: owner, at: entry.at) else { return LogEntry(entry.position, at: entry.at) }
        var new = entry
        new.records = entry.records.compactMap { rest(of: $0, at: entry.at) }
        new.by = masking(entry.by, of: owner, at: entry.at)
        new.reason = masking(entry.reason, of: owner, at: entry.at)
        new.fieldTexts = entry.fieldTexts.compactMap { rest(ofField: $0, in: entry) }
        return new
    }
}
