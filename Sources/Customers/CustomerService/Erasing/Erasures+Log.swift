import CustomerObjects
import FoundationEssentials
import MailValues

/// What erasures leave of the log of changes.
extension Erasures {
    func rest(of record: ObjectRecord, at time: Timestamp) -> ObjectRecord? {
        guard !covers(tenant: record.tenant, at: time) else { return nil }
        return ObjectRecord(octets: masking(record.octets, of: record.tenant, at: time))
    }

    func rest(of entry: LogEntry) -> LogEntry {
        let owners = Set(entry.records.filter { $0.kind != nil }.map(\.tenant))
        let owner = owners.count == 1 ? owners.first ?? nil : nil
        guard !covers(tenant: owner, at: entry.at) else { return LogEntry(entry.position, at: entry.at) }
        var new = entry
        new.records = entry.records.compactMap { rest(of: $0, at: entry.at) }
        new.by = masking(entry.by, of: owner, at: entry.at)
        new.reason = masking(entry.reason, of: owner, at: entry.at)
        new.fieldTexts = entry.fieldTexts.compactMap { text in
            let change = try? JSONDecoder().decode(FieldChange.self, from: Data(text.utf8))
            let tenant = entry.records.first { "\($0.key.kind) \($0.key.name)" == change?.object }?.tenant
            return covers(tenant: tenant, at: entry.at) ? nil : masking(text, of: tenant, at: entry.at)
        }
        return new
    }
}
