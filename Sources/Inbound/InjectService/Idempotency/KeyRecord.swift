import MailValues
import ReplicatedFacts

/// What the first request with a key has done.
struct KeyRecord: Sendable, Equatable {
    /// With `IdempotencyKeys.recipientsMost`, it keeps a record within one call between members.
    static let replyOctetsLongest = 200

    let bodyDigest: [UInt8]
    /// One for each recipient. Their addresses are in the repeated request.
    let replies: [Reply]

    init(bodyDigest: [UInt8], replies: [Reply]) {
        self.bodyDigest = bodyDigest
        self.replies = replies.map { reply in
            let text = String(reply.description.dropFirst(4)).printable(limit: .max)
            return Reply(reply.code, nil, String(text.prefix(Self.replyOctetsLongest)))
        }
    }

    init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets) else { return nil }
        bodyDigest = fields.octets(1)
        replies = fields.list(2).compactMap { line in
            guard let code = UInt16(String(decoding: line.prefix(3), as: UTF8.self)) else { return nil }
            return Reply(code, nil, String(decoding: line.dropFirst(3), as: UTF8.self))
        }
        guard replies.contains(where: \.isPositive) else { return nil }
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        writer.bytes(1, bodyDigest)
        for reply in replies { writer.element(2, Array("\(reply.code)\(reply.text)".utf8)) }
        return writer.octets
    }
}
