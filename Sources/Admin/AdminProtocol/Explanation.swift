/// Everything that happened to one message, oldest first.
package struct Explanation: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    package var id: String
    /// As it stands in the queue now; nil once it is done.
    package var entry: QueueEntry?
    /// Lines of its ledger.
    package var events: [EventRecord]
    /// In a cluster: the member that has `entry` in its queue.
    package var queuedOn: String?
    /// If the asked node has it in its queue: the other members that have it too, each with its entry.
    package var queuedElsewhere: [String: QueueEntry]?
    /// In a cluster: the members that did not answer, each with the reason.
    package var unanswered: [String: String]?

    /// In a cluster, this field of each event names the member that recorded it.
    package static let memberField = "member"

    /// Appends `memberField` to a ledger line, unless the line has it.
    package static func naming(_ member: String, in line: [UInt8]) -> [UInt8] {
        guard line.last == 0x7D, !namesMember(line) else { return line }
        var named = Array(line.dropLast())
        named += memberStart
        named += member.utf8.lazy.filter { $0 >= 0x20 && $0 != 0x22 && $0 != 0x2C && $0 != 0x5C }
        named += [0x22, 0x7D]
        return named
    }

    /// Whether a ledger line came from another member.
    package static func namesMember(_ line: [UInt8]) -> Bool {
        line[(line.lastIndex(of: 0x2C) ?? 0)...].starts(with: memberStart)
    }

    private static let memberStart = Array(",\"\(memberField)\":\"".utf8)
}

/// All messages received with one Message-ID, oldest first. There are several if a message looped or was sent
/// twice.
package struct Explanations: Codable, Hashable, Sendable {
    /// More are counted and left out.
    package static let longest = 100

    package var schema = AdminAPI.schema
    /// Without angle brackets.
    package var messageID: String
    package var messages: [Explanation]
    /// Older ones that are not shown.
    package var omitted: Int

    package init(messageID: String, messages: [Explanation], omitted: Int = 0) {
        self.messageID = messageID
        self.messages = messages
        self.omitted = omitted
    }
}

/// One line of a ledger or an event file, read back.
package struct EventRecord: Hashable, Sendable {
    package enum Value: Hashable, Sendable {
        case text(String)
        case number(Int64)
        case flag(Bool)
        case list([String])
    }

    package var at: Moment?
    package var kind: String
    package var id: String?
    package var fields: [String: Value]

    package init(at: Moment?, kind: String, id: String? = nil, fields: [String: Value] = [:]) {
        self.at = at
        self.kind = kind
        self.id = id
        self.fields = fields
    }
}

extension EventRecord: Codable {
    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Name.self)
        self.init(at: nil, kind: try container.decode(String.self, forKey: Name(stringValue: "kind")))
        for name in container.allKeys where name.stringValue != "kind" {
            switch name.stringValue {
            case "at": at = try container.decode(Moment.self, forKey: name)
            case "id": id = try container.decode(String.self, forKey: name)
            case let other: fields[other] = try container.decode(Value.self, forKey: name)
            }
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Name.self)
        try container.encodeIfPresent(at, forKey: Name(stringValue: "at"))
        try container.encode(kind, forKey: Name(stringValue: "kind"))
        try container.encodeIfPresent(id, forKey: Name(stringValue: "id"))
        for (name, value) in fields { try container.encode(value, forKey: Name(stringValue: name)) }
    }
}

extension EventRecord.Value: Codable, CustomStringConvertible {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let flag = try? container.decode(Bool.self) {
            self = .flag(flag)
        } else if let number = try? container.decode(Int64.self) {
            self = .number(number)
        } else if let list = try? container.decode([String].self) {
            self = .list(list)
        } else {
            self = .text(try container.decode(String.self))
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .text(let text): try container.encode(text)
        case .number(let number): try container.encode(number)
        case .flag(let flag): try container.encode(flag)
        case .list(let list): try container.encode(list)
        }
    }

    package var description: String {
        switch self {
        case .text(let text): text
        case .number(let number): "\(number)"
        case .flag(let flag): flag ? "yes" : "no"
        case .list(let list): list.joined(separator: ", ")
        }
    }
}
