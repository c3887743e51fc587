package import AdminProtocol
import MailValues
import ReplicatedFacts

/// What one member has counted of a sender since it last told the others. Version 0.2.0 sends it as JSON.
package struct SenderCounts: Sendable, Equatable, Decodable {
    package var sender: String
    /// The operator's last decision that the member knew.
    package var after: Moment?
    package var activity: Activity
    /// Version 0.2.0 does not send it.
    package var evidence: [Evidence]?

    package init(sender: String, after: Moment?, activity: Activity, evidence: [Evidence]) {
        (self.sender, self.after, self.activity, self.evidence) = (sender, after, activity, evidence)
    }

    package var octets: [UInt8] {
        var writer = FieldWriter()
        writer.bytes(1, Array(sender.utf8))
        writer.number(2, UInt64(clamping: after?.timestamp.milliseconds ?? 0))
        for fact in evidence ?? [] { writer.element(3, fact.octets) }
        activity.write(to: &writer)
        return writer.octets
    }

    package init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets), let sender = fields.name(1) else { return nil }
        self.init(
            sender: sender, after: fields[2] == 0 ? nil : Moment(fields.time(2)), activity: Activity(fields),
            evidence: fields.list(3).compactMap(Evidence.init(octets:)))
    }
}

extension Activity {
    fileprivate func write(to writer: inout FieldWriter) {
        let counts = [
            messages, recipients, ownRecipients ?? 0, newRecipients, bulkRecipients, unknownRecipients, spam,
            stopped, viruses, traps,
        ]
        for (field, count) in zip(UInt8(4)..., counts) { writer.number(field, UInt64(clamping: count)) }
        for (field, hashes) in zip(UInt8(14)..., [helloNames, senderDomains, networks]) {
            for hash in hashes.all {
                writer.element(field, withUnsafeBytes(of: hash.bigEndian) { Array($0) })
            }
        }
        for country in countries { writer.element(17, country.utf8) }
    }

    fileprivate init(_ fields: NumberedFields) {
        func hashes(_ field: UInt8) -> DistinctHashes {
            DistinctHashes(fields.list(field).map { $0.reduce(0) { $0 << 8 | UInt32($1) } })
        }
        self.init()
        let count = fields.number
        (messages, recipients, ownRecipients) = (count(4), count(5), count(6))
        (newRecipients, bulkRecipients, unknownRecipients) = (count(7), count(8), count(9))
        (spam, stopped, viruses, traps) = (count(10), count(11), count(12), count(13))
        (helloNames, senderDomains, networks) = (hashes(14), hashes(15), hashes(16))
        countries = Set(fields.list(17).map { String(decoding: $0, as: UTF8.self) })
    }
}

extension Evidence {
    fileprivate var octets: [UInt8] {
        var writer = FieldWriter()
        for case (let field, let text?) in zip(UInt8(1)..., [kind.rawValue, template, address, origin]) {
            writer.element(field, text.utf8)
        }
        let numbers = [item, message, recipients, domain, isClear ? 1 : 0, isStopped ? 1 : 0]
        for (field, number) in zip(UInt8(5)..., numbers) { writer.number(field, UInt64(number)) }
        return writer.octets
    }

    /// Nil also for a kind that only a later version knows.
    fileprivate init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets), let kind = Kind(rawValue: fields.text(1)) else {
            return nil
        }
        func hash(_ field: UInt8) -> UInt32 { UInt32(truncatingIfNeeded: fields[field]) }
        self.init(kind, item: hash(5))
        (template, address, origin) = (fields.name(2), fields.name(3), fields.name(4))
        (message, recipients, domain) = (hash(6), hash(7), hash(8))
        (isClear, isStopped) = (fields[9] != 0, fields[10] != 0)
    }
}

extension NumberedFields {
    /// Unlike `text`, it keeps the characters outside ASCII.
    fileprivate func name(_ field: UInt8) -> String? {
        list(field).last.map { String(decoding: $0, as: UTF8.self) }
    }
}
