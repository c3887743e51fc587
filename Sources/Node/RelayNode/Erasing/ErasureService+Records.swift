import AdminProtocol
import BounceService
import ClusterNode
import ClusterSharing
import ClusterViews
import CustomerEvents
import CustomerService
import MailValues
import QueueEngine
import QueueStorage
import SpamModel
import Telemetry

/// Erases in the notes of the store. `StoredData.md` lists them all. These methods read on the caller's thread.
extension ErasureService {
    private static let webhookEvents = ["outbox/", "outbox-copy/"]
    /// The tables, and how each one stores a lesson.
    private static let lessons: [String: @Sendable ([UInt8]) -> (tenant: String?, lesson: Lesson?)] = [
        "lessons": providerLesson, "answered": providerLesson, "own-mail": providerLesson,
        "proven-spam": providerLesson, "tenant-lessons": tenantLesson, "tenant-answers": tenantLesson,
        "reports": userLesson, "unreported": userLesson,
    ]
    /// An address in these notes is newer than its erasure. The journal empties itself within seconds.
    private static let treated =
        (webhookEvents + lessons.keys.map { "table/\($0)/" }
        + ["suppress/", "customers/log/", "figures/journal/"]).map { Array($0.utf8) }

    /// The records that can arrive late.
    func eraseRecords(_ erasures: Erasures) async throws {
        node.events.rewrite { Self.rest(ofEvent: $0, erasures) }
        try await eraseWebhookEvents(erasures)
        for (name, read) in Self.lessons {
            try await node.cluster.sharing.replicatedTable(name)?.empty { record in
                let (tenant, lesson) = read(record.value)
                let text = lesson.map { "\($0.by) \($0.subject)" } ?? ""
                return erasures.covers(tenant: tenant, at: record.writtenAt)
                    || erasures.masking(text, of: tenant, at: record.writtenAt) != text
            }
        }
        if erasures.hasTenants {
            try await node.customers.usage.erase { erasures.covers(tenant: $0, at: $1) }
        }
    }

    func eraseLargeRecords(_ erasures: Erasures) async throws {
        try await node.bounces.erase()
        try await node.customers.service.erase(erasures)
    }

    /// Counts the other notes that name an address which was erased for all owners, whatever their kind.
    func remainingRecords(_ erasures: Erasures) throws -> [String: Int] {
        var counts: [String: Int] = [:]
        try node.store.notes(under: []) { key, value in
            guard !Self.treated.contains(where: { key.starts(with: $0) }) else { return !Task.isCancelled }
            // A slash in a key separates folders.
            let text: [UInt8] = key.map { $0 == 0x2F ? 0 : $0 } + [0] + value
            if erasures.masking(text, of: nil, at: Timestamp(seconds: 0)) != text {
                let folders = key.prefix { (0x20..<0x7F).contains($0) }.split(separator: 0x2F)
                let kind = folders.prefix(folders.count > 2 || key.starts(with: "table/".utf8) ? 2 : 1)
                counts[String(decoding: Array(kind.joined(separator: [0x2F])), as: UTF8.self), default: 0] +=
                    1
            }
            return !Task.isCancelled
        }
        return counts
    }

    private func eraseWebhookEvents(_ erasures: Erasures) async throws {
        let mark = Array("\t{\"at\":".utf8)
        var rewrites: [Rewrite] = []
        for prefix in Self.webhookEvents {
            try node.store.notes(under: Array(prefix.utf8)) { key, value in
                guard let tab = value.firstRange(of: mark)?.lowerBound else { return true }
                let new = Self.rest(ofEvent: Array(value[(tab + 1)...]), erasures).map {
                    Array(value[...tab]) + $0
                }
                if new != value { rewrites.append(.note(key, from: value, to: new)) }
                return true
            }
        }
        try await node.store.commit(rewrites: rewrites)
    }

    private static func rest(ofEvent line: [UInt8], _ erasures: Erasures) -> [UInt8]? {
        let id = EventLine.value("id", in: line).flatMap { QueueID($0) }
        guard let time = id?.time ?? Moment(EventLine.timeText(of: line))?.timestamp else { return line }
        return erasures.rest(ofHistory: [line], at: time)?[0]
    }

    private static func providerLesson(_ value: [UInt8]) -> (tenant: String?, lesson: Lesson?) {
        (nil, Lesson(octets: value))
    }

    private static func tenantLesson(_ value: [UInt8]) -> (tenant: String?, lesson: Lesson?) {
        let name = value.prefix { $0 != 0x0A }
        return (String(decoding: name, as: UTF8.self), Lesson(octets: Array(value.dropFirst(name.count + 1))))
    }

    private static func userLesson(_ value: [UInt8]) -> (tenant: String?, lesson: Lesson?) {
        let stored = UserLesson(octets: value)
        return (stored?.tenant, stored?.lesson)
    }
}
