package import MailValues
package import QueueEngine

/// The mail that orders had stopped when a tenant was removed. It stays cancelled.
///
/// Its record is in the same entry of the log as the removal, so no member can have the one without the other. The record
/// has the tenant's name, and a field `START-END` for each removal. It has no `ObjectKind`, so no command shows or exports
/// it, and release 0.3.0 only passes it on. For a tenant of the file, see `FileRemovals`.
struct StoppedMail: Sendable {
    static let kind = "stopped-mail"
    /// Removals of tenants with the same name.
    static let removalsMost = 8
    /// Stands for the tenant's forwards. No label is empty.
    static let forwards = ""
    static let everything: Set = [MailingTerms.all, forwards]

    /// The mail was accepted in this time.
    let start: Timestamp
    let end: Timestamp
    /// They may include `MailingTerms.all` and `forwards`.
    let labels: Set<String>

    /// The oldest comes first.
    static func all(in fields: ObjectRecord.Fields) -> [StoppedMail] {
        let all = fields.compactMap { field -> StoppedMail? in
            let times = field.key.split(separator: "-").compactMap { Int64($0) }
            guard times.count == 2 else { return nil }
            return StoppedMail(
                start: Timestamp(milliseconds: times[0]), end: Timestamp(milliseconds: times[1]),
                labels: Set(field.value))
        }
        return all.sorted { $0.end < $1.end }
    }

    static func fields(of all: [StoppedMail]) -> ObjectRecord.Fields {
        var fields = ObjectRecord.Fields()
        for each in all {
            fields["\(each.start.milliseconds)-\(each.end.milliseconds)"] = each.labels.sorted()
        }
        return fields
    }
}

extension ObjectRecord {
    /// For the record of a tenant.
    package var stopsAllMail: Bool { fields.flag("suspended") || fields.flag("paused") }

    /// The name of the removed tenant, if this is the record of its stopped mail.
    package var stoppedTenant: String? { key.kind == StoppedMail.kind ? key.name : nil }
}

/// Which of the tenants with one name a message belongs to.
extension CustomerDirectory {
    /// `MailStream.period` for mail that was accepted at that time, and whether its tenant still exists.
    package func period(
        of stream: MailStream, acceptedAt time: Timestamp
    ) -> (start: Timestamp?, hasTenant: Bool) {
        guard stream.tenant != nil || stream.forwarder != nil else { return (nil, false) }
        let start = periods(of: stream).filter { $0 <= time }.max() ?? Timestamp(seconds: 0)
        guard let name = stream.tenant, terms(ofTenant: name) != nil else { return (start, false) }
        return (start, !isOfEarlierTenant(name, at: start))
    }

    /// The times at which the stream's tenants, and earlier ones with their names, began or ended.
    func periods(of stream: MailStream) -> [Timestamp] {
        var times: [Timestamp] = []
        for case let name? in [stream.tenant, stream.forwarder] {
            for each in stoppedMail(of: name) { times += [each.start, each.end] }
            if let start = ownMailStart(of: name) { times.append(start) }
        }
        return times
    }

    /// False if no tenant has the name, because the node may not have got its customers yet.
    func isOfEarlierTenant(_ name: String?, at period: Timestamp?) -> Bool {
        guard let name, let period, let start = ownMailStart(of: name) else { return false }
        return period < start
    }

    func cancellation(ofRemoved name: String?, label: String?, at period: Timestamp?) -> StreamOrder.Stop? {
        let labels = stoppedLabels(of: name, at: period)
        if labels.contains(MailingTerms.all) { return .cancelled(tenant: name, label: nil) }
        guard let label, labels.contains(label) else { return nil }
        return .cancelled(tenant: name, label: label)
    }

    func cancellation(ofRemovedForwarder name: String?, at period: Timestamp?) -> StreamOrder.Stop? {
        guard stoppedLabels(of: name, at: period).contains(StoppedMail.forwards) else { return nil }
        return .cancelled(tenant: name, label: nil)
    }

    /// The record for the removal of a tenant with its objects. Nil if no order has stopped any of its mail.
    func stoppedMail(
        removing tenant: ObjectRecord, with parts: [ObjectRecord], _ stamp: ObjectRecord.Stamp
    ) -> ObjectRecord? {
        // If the configuration has the tenant too, it goes on.
        guard tenant.kind == .tenant, file.table[tenant.key]?.record.origin?.yields != false else {
            return nil
        }
        var labels: Set<String> = []
        for part in parts where part.kind == .mailing {
            let terms = MailingTerms(part.fields)
            if terms.isPaused || terms.isCancelled { labels.insert(part.name) }
        }
        if tenant.stopsAllMail {
            labels = StoppedMail.everything
        }
        guard !labels.isEmpty else { return nil }
        let new = StoppedMail(
            start: ownMailStart(of: tenant.name) ?? Timestamp(seconds: 0), end: stamp.changedAt,
            labels: labels)
        let all = Array((stoppedMail(of: tenant.name) + [new]).suffix(StoppedMail.removalsMost))
        let key = ObjectRecord.Key(kind: StoppedMail.kind, name: tenant.name)
        return ObjectRecord(key, tenant: nil, stamp, StoppedMail.fields(of: all))
            ?? ObjectRecord(key, tenant: nil, stamp, StoppedMail.fields(of: [new]))
    }

    /// From when on mail with this name is the present tenant's. Nil if the tenant does not exist.
    ///
    /// It needs a removal, because a tenant that moves from the configuration to the stored objects keeps its mail.
    private func ownMailStart(of name: String) -> Timestamp? {
        guard let begin = start(ofTenant: name) else { return nil }
        let removals = [lastRemoval(name), stoppedMail(of: name).last?.end].compactMap { $0 }
        guard let removal = removals.max() else { return Timestamp(seconds: 0) }
        return min(begin, removal)
    }

    private func stoppedLabels(of name: String?, at period: Timestamp?) -> Set<String> {
        guard let name, let period else { return [] }
        return stoppedMail(of: name).first { $0.start <= period && period < $0.end }?.labels ?? []
    }

    private func stoppedMail(of name: String) -> [StoppedMail] {
        let ofFile = fileRemovals(name).stopped
        guard let item = stored.itemOfAnyKind(ObjectRecord.Key(kind: StoppedMail.kind, name: name)) else {
            return ofFile
        }
        let ofStored = item.value { StoppedMail.all(in: $0.fields) }
        return ofFile.isEmpty ? ofStored : (ofStored + ofFile).sorted { $0.end < $1.end }
    }
}
