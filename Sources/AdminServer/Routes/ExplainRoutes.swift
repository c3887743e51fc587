import AdminProtocol
import FoundationEssentials
import Hummingbird
import MailValues
import NIOCore

/// `GET /v1/explain/<id>`: the history of a message, also after it has left the queue. For a Message-ID, the
/// history of each message that has it (`Explanations`).
struct ExplainRoutes {
    let backend: any AdminBackend

    func add(to routes: RouterGroup<AdminContext>) {
        routes.get("explain/:id") { _, context in
            let text = Self.unescaped(context.parameters.get("id") ?? "")
            // An id has neither; a Message-ID without an @ is known by its brackets.
            guard text.utf8.contains(0x40) || text.utf8.first == 0x3C else {
                return try await explanation(context.queueID)
            }
            return try await explanations(text)
        }
    }

    private func explanations(_ text: String) async throws -> Response {
        let name = text.filter { $0 != "<" && $0 != ">" }
        let ids = try await backend.receptions(of: text)
        guard !ids.isEmpty else {
            throw AdminProblem(
                .notFound,
                "this node has received no message with the Message-ID <\(name.printable(limit: 250))>",
                advice: "try the other nodes; for old messages, search the event files")
        }
        let omitted = max(0, ids.count - Explanations.longest)
        var body = ByteBuffer(string: "{\"schema\":\(AdminAPI.schema),\"messageID\":\(try Self.json(name)),")
        body.writeString("\"omitted\":\(omitted),\"messages\":[")
        for (index, id) in ids.dropFirst(omitted).enumerated() {
            if index > 0 { body.writeString(",") }
            try await write(id, to: &body)
        }
        body.writeString("]}")
        return .octetsOfJSON(body)
    }

    /// `%XX` undone: the router hands on the path as it came.
    private static func unescaped(_ text: String) -> String {
        var octets: [UInt8] = []
        var rest = text.utf8[...]
        while let octet = rest.popFirst() {
            let digits = rest.prefix(2)
            if octet == 0x25, digits.count == 2,
                let value = UInt8(String(decoding: digits, as: UTF8.self), radix: 16)
            {
                octets.append(value)
                rest = rest.dropFirst(2)
            } else {
                octets.append(octet)
            }
        }
        return String(decoding: octets, as: UTF8.self)
    }

    private func explanation(_ id: QueueID) async throws -> Response {
        var body = ByteBuffer()
        try await write(id, to: &body)
        return .octetsOfJSON(body)
    }

    /// Appends an `Explanation`.
    private func write(_ id: QueueID, to body: inout ByteBuffer) async throws {
        let lines = try await backend.ledger(id)
        let entry = try await backend.queueEntry(id)
        guard !lines.isEmpty || entry != nil else {
            throw AdminProblem(
                .notFound, "this node has no record of \(id)",
                advice: "look in the event files of the days around \(id.time.rfc3339)")
        }
        // Lines are spliced in as they were written: a reader sees the fields in the order in which they were
        // recorded.
        body.writeString("{\"schema\":\(AdminAPI.schema),\"id\":\"\(id)\",")
        if let entry { body.writeString("\"entry\":\(try Self.json(entry)),") }
        body.writeString("\"events\":[")
        for (index, line) in lines.enumerated() {
            if index > 0 { body.writeString(",") }
            body.writeBytes(try Self.sound(line))
        }
        body.writeString("]}")
    }

    private static func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }

    /// The line itself or, if it cannot be read, an event that says so: one bad line must not hide the
    /// others.
    private static func sound(_ line: [UInt8]) throws -> [UInt8] {
        if (try? JSONDecoder().decode(EventRecord.self, from: Data(line))) != nil { return line }
        let text = String(decoding: line.prefix(1000), as: UTF8.self)
        return Array(try json(EventRecord(at: nil, kind: "unreadable", fields: ["text": .text(text)])).utf8)
    }
}
