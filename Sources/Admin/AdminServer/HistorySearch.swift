import AdminProtocol
import FoundationEssentials
import MailValues
import TenantViews

/// Collects the records for one `explain` request, and writes them as JSON.
///
/// Ledger lines are copied as text, so that their fields keep the recorded order.
struct HistorySearch {
    /// For a tenant, whose message may be one of many that have the same Message-ID.
    static let idsReadMost = 1_000

    let backend: any AdminBackend
    let cluster: (any ClusterBackend)?
    /// If set, only this tenant's messages are found.
    let tenant: Caller.Tenant?
    /// Nil without other members. A member that did not answer is not asked again.
    private(set) var unanswered: [String: String]?
    private(set) var ownName: String?

    /// An `Explanation`.
    mutating func explanation(_ id: QueueID) async throws -> String {
        if let json = try await history(id) { return json }
        throw notFound(
            "no record of \(id)", advice: "look in the event files of the days around \(id.time.rfc3339)")
    }

    /// An `Explanations`.
    mutating func explanations(_ messageID: String) async throws -> String {
        let name = messageID.filter { $0 != "<" && $0 != ">" }
        let found = try await records(about: messageID).flatMap(\.records.ids)
        let ids = Set(found.compactMap { QueueID($0) }).sorted()
        var messages: [String] = []
        for id in ids.suffix(tenant == nil ? Explanations.longest : Self.idsReadMost).reversed()
        where messages.count < Explanations.longest {
            if let json = try await history(id) { messages.insert(json, at: 0) }
        }
        guard !messages.isEmpty else {
            throw notFound(
                "received no message with the Message-ID <\(name.printable(limit: 250))>",
                advice: "for old messages, search the event files")
        }
        return """
            {"schema":\(AdminAPI.schema),"messageID":\(try Self.json(name)),\
            "omitted":\(tenant == nil ? ids.count - messages.count : 0),"messages":[\(messages.joined(separator: ","))]}
            """
    }

    private func notFound(_ what: String, advice: String) -> AdminProblem {
        guard let unanswered, !unanswered.isEmpty else {
            let place = unanswered == nil ? "this node" : "the cluster"
            return AdminProblem(.notFound, "\(place) has \(what)", advice: advice)
        }
        let missing = unanswered.map { "\($0.key) did not answer (\($0.value))" }.sorted()
        return AdminProblem(
            .notFound, "the members that answered have \(what)", advice: missing.joined(separator: "; "))
    }

    /// The name is nil if this node has no other members.
    private mutating func records(
        about subject: String
    ) async throws -> [(name: String?, records: NodeRecords)] {
        let (cluster, skipped) = (cluster, Set((unanswered ?? [:]).keys))
        async let asked = cluster?.records(about: subject, skipping: skipped)
        let own = try await NodeRecords(about: subject, in: backend)
        guard var members = await asked else { return [(nil, own)] }
        unanswered = members.unanswered.merging(unanswered ?? [:]) { $1 }
        (members.answers[members.ownName], ownName) = (own, members.ownName)
        return members.answers.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    private mutating func history(_ id: QueueID) async throws -> String? {
        var events: [(at: Timestamp, json: String)] = []
        var entries: [(at: Timestamp, entry: QueueEntry, member: String?)] = []
        var seen: Set<String> = []
        for (member, records) in try await records(about: id.description) {
            // The time never goes back within a member's lines, so they keep their order.
            var time = Timestamp(milliseconds: 0)
            for line in records.lines {
                let (at, json) = try Self.event(line, of: member)
                time = max(time, at?.timestamp ?? time)
                // Other members have copies of the lines.
                let isOnlyHere = member == nil && !Explanation.namesMember(Array(line.utf8))
                if isOnlyHere || seen.insert(json).inserted { events.append((time, json)) }
            }
            if let entry = records.entry { entries.append((time, entry, member)) }
        }
        events.sort { $0.at < $1.at }
        var lines = events.map(\.json)
        if let tenant {
            guard let own = TenantHistory(id, lines: lines.map { Array($0.utf8) }, for: tenant) else {
                return nil
            }
            lines = own.lines.map { String(decoding: $0, as: UTF8.self) }
            entries = entries.compactMap { at, entry, member in own.view(of: entry).map { (at, $0, member) } }
        }
        guard !lines.isEmpty || !entries.isEmpty else { return nil }
        var json = "{\"schema\":\(AdminAPI.schema),\"id\":\"\(id)\","
        // During a handover two members have the message, and the receiver has the last event.
        if let last = entries.max(by: { $0.at < $1.at }) {
            json += "\"entry\":\(try Self.json(last.entry)),"
            if let member = last.member { json += "\"queuedOn\":\(try Self.json(member))," }
        }
        if tenant == nil, entries.count > 1, entries.contains(where: { $0.member == ownName }) {
            let others = entries.filter { $0.member != ownName }.map { ($0.member ?? "", $0.entry) }
            json += "\"queuedElsewhere\":\(try Self.json(Dictionary(others) { first, _ in first })),"
        }
        if let unanswered { json += "\"unanswered\":\(try Self.json(unanswered))," }
        return json + "\"events\":[\(lines.joined(separator: ","))]}"
    }

    /// A line that cannot be read becomes an event that says so: it must not hide the others.
    private static func event(_ line: String, of member: String?) throws -> (Moment?, String) {
        let record = try? JSONDecoder().decode(EventRecord.self, from: Data(line.utf8))
        var text = line
        if record == nil {
            let start = String(decoding: line.utf8.prefix(1000), as: UTF8.self)
            text = try json(EventRecord(at: nil, kind: "unreadable", fields: ["text": .text(start)]))
        }
        if let member {
            text = String(decoding: Explanation.naming(member, in: Array(text.utf8)), as: UTF8.self)
        }
        return (record?.at, text)
    }

    private static func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}
