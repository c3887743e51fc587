import MailValues
import QueueEngine
import SMTPProtocol
import Testing

@testable import QueueStorage
@testable import StoreFiles

/// Until `store upgrade`, this version writes nothing that the previous release would misread (decision 33).
@Suite struct RollbackTests {
    private static let previous = "0.2.0"
    private static let previousFormat: UInt32 = 1

    /// The fields that the previous release does not know, such as `StoredEnvelope.verp = 30`, each with the reason
    /// why it may ignore and drop that field. A field without such a reason needs a new store format.
    private static let harmlessFields: [String: String] = [
        "StoredEnvelope.quarantine_on_failure = 39": "a failure bounces, as for all mail of that release",
        "StoredEnvelope.route = 40":
            "that release has no sender routes, and mail of a removed one takes the usual route",
        "StoredEnvelope.archive = 41": "queued copies are ordinary recipients with NOTIFY=NEVER",
        "StoredEnvelope.archived_recipients = 44": "the copies of that release name no recipients",
        "StoredEnvelope.mailing = 45": "that release has no orders for a mailing",
        "StoredEnvelope.mailing_kind = 46": "it only decides which message is sent first",
        "StoredEnvelope.move_count = 47": "that release moves no mail to a source address",
        "StoredEnvelope.expiry = 48":
            "that release returns the message at its deadline, after one more attempt",
        "StoredEnvelope.author_domain = 49": "that release limits no mail by its author",
        "StoredEnvelope.was_suppressed = 50": "that release reads the suppression list only at RCPT",
        "StoredRecipient.repeated_legs = 7": "it only affects counts and what a tenant sees",
        "StoredEnvelope.labels = 42": "they only label events, and that release has no tenants",
        "StoredEnvelope.kept_by = 43":
            "the labels then name no tenant, so only the provider can release the message",
        "StoredRecipient.path = 6": "the recipient is the target, and the labels say which tenant may see it",
        "StoredPath.sender = 1": "part of the path",
        "StoredPath.aliases = 2": "part of the path",
        "StoredPath.receiver = 3": "part of the path",
        "StoredStep.address = 1": "part of the path",
        "StoredStep.owner = 2": "part of the path",
    ]

    /// The type of each field, by `Message.name = number`.
    private static func fields(in path: String) throws -> [String: String] {
        var (fields, message) = ([String: String](), "")
        for line in String(decoding: try ScratchDirectory.read(path), as: UTF8.self).split(separator: "\n") {
            let words = line.prefix { $0 != "/" && $0 != ";" }.split(separator: " ")
            if words.first == "message" { message = String(words[1]) }
            guard words.count >= 4, words[words.count - 2] == "=" else { continue }
            fields["\(message).\(words.suffix(3).joined(separator: " "))"] = words.dropLast(3).joined(
                separator: " ")
        }
        return fields
    }

    @Test("the previous release knows each stored field, or may ignore it")
    func fields() throws {
        let known = try Self.fields(
            in: "\(ScratchDirectory.tests)/Compatibility/\(Self.previous)/queue.proto")
        let written = try Self.fields(
            in: "\(ScratchDirectory.tests)/../Sources/Queue/QueueStorage/Proto/queue.proto")
        #expect(known["StoredEnvelope.verp = 30"] == "string")
        #expect(written.filter { Self.harmlessFields[$0.key] == nil } == known)
    }

    @Test("no stored number has a meaning that the previous release lacks")
    func choices() {
        func values<Choice: RawRepresentable<UInt8>>(_ example: Choice?) -> [UInt8] {
            (0...UInt8.max).filter { Choice(rawValue: $0) != nil }
        }
        let envelope = Sample.envelope(1)
        #expect(values(envelope.tls) == [0, 1, 2] && values(Recipient.Progress().state) == [0, 1, 2, 3])
        #expect(values(envelope.body) == [0, 1] && values(envelope.dsnReturn) == [0, 1])
        // The previous release cannot open a store with a further column family.
        #expect(Set(Family.allCases.map(\.name)) == ["envelope", "content", "ledger", "copy", "state"])
        #expect(StoredValue.version == 1 && TableFooter.formatWritten == 5)
    }

    @Test("each message of the previous release is written again with the same octets")
    func envelopes() throws {
        let scratch = try ScratchDirectory.released("\(Self.previous)/queue")
        let queue = try RocksQueue.openSample(scratch)
        defer { queue.close() }
        var stored: [(id: QueueID, value: [UInt8])] = []
        try queue.reading { database throws(DatabaseError) in
            try database.walk(.envelope) { key, value in
                if key.count == Key.idOctets, let id = Key.id(key) { stored.append((id, [UInt8](value))) }
                return true
            }
        }
        #expect(stored.count == 28)
        for (id, value) in stored {
            let (decoded, wire) = (try EnvelopeDecoding.envelope(id, stored: value), WireWriter())
            wire.envelope(decoded.envelope, epoch: decoded.epoch, withRecipients: true)
            #expect([UInt8](wire.octets) == value, "\(id)")
        }
    }

    @Test("new mail, a restart and a repair leave the store's format as it is")
    func format() throws {
        let scratch = try ScratchDirectory.released("\(Self.previous)/queue")
        for round in 1...3 {
            if round == 3 { _ = try RocksQueue.repair(directory: scratch.store, now: Sample.start) }
            let queue = try RocksQueue.openSample(scratch)
            defer { queue.close() }
            try queue.commitAndWait([.accept(Sample.message(round))]).get()
            #expect(queue.format == Self.previousFormat)
        }
    }
}
