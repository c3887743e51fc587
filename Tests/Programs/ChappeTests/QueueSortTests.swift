import AdminProtocol
import AdminSupport
import Foundation
import MailValues
import Testing

@testable import chappe

@Suite("chappe queue sort")
struct QueueSortTests {
    private static let id = "01JC938NKRKAY0000003000000"

    private static func entry(
        heldBy owners: [String] = ["restore"], waiting: [String] = ["anna", "bob"]
    ) -> QueueEntry {
        let holds = owners.map { QueueEntry.Hold(by: $0, reason: "", since: Moment(CommandRun.now)) }
        var entry = QueueEntry(
            id: id, state: .held, acceptedAt: Moment(CommandRun.now), sender: "sam", sizeOctets: 1,
            listener: "mx",
            hold: holds.first,
            recipients: ["anna", "bob"].map {
                .init(address: $0, state: waiting.contains($0) ? .waiting : .delivered, attempts: 0)
            })
        entry.otherHolds = Array(holds.dropFirst())
        return entry
    }

    /// Each event is its kind and its further fields. They are a second apart.
    private static func message(
        _ events: String..., heldBy owners: [String] = ["restore"]
    ) throws -> RecoveredMessage {
        let records = try events.enumerated().map { second, text in
            let line = #"{"at":"2027-01-01T00:00:0\#(second)Z","kind":\#(text)}"#
            return try JSONDecoder().decode(EventRecord.self, from: Data(line.utf8))
        }
        return RecoveredMessage(entry: entry(heldBy: owners), events: records.reversed())
    }

    private static let deletion = #""deletion","operation":"delete","by":"eve","reason":"spam""#
    private static let hold = #""hold","operation":"hold","by":"eve","reason":"lawsuit""#
    private static let bounce = #""bounce","rcpt_to":["anna","bob"]"#

    @Test("a message is deleted only if each waiting recipient is finished")
    func finished() throws {
        let anna = #""delivery","rcpt_to":["anna"]"#
        #expect(try Self.message(anna).verdict == .release)
        #expect(
            try Self.message(anna, #""delivery","rcpt_to":["bob"]"#).verdict
                == .delete(reason: "duplicate: already delivered"))
        #expect(
            try Self.message(anna, #""expiration","rcpt_to":["bob"]"#).verdict
                == .delete(reason: "duplicate: already bounced"))
    }

    @Test("a failed message stays if its bounce or its copy in the quarantine may be lost")
    func failed() throws {
        var message = try Self.message(Self.bounce, #""dsn","report":"R""#)
        #expect(message.reports == ["R"])
        message.hasAllReports = false
        #expect(message.verdict == .keep(reason: "it failed, but the bounce may be lost"))
        #expect(
            try Self.message(Self.bounce, #""hold","operation":"quarantine","copies":["Q"]"#).verdict
                == .keep(reason: "it failed, and went to the quarantine as Q"))
    }

    @Test("a deletion or a hold keeps the message held, until a release undoes it")
    func stopped() throws {
        #expect(try Self.message(Self.deletion).verdict == .keep(reason: "deleted by eve: spam"))
        #expect(try Self.message(Self.deletion, #""deferral""#).verdict == .release)
        #expect(try Self.message(Self.hold, #""deferral""#).verdict == .keep(reason: "held by eve: lawsuit"))
        #expect(try Self.message(Self.hold, #""release","still_held_by":["eve"]"#).verdict != .release)
        #expect(try Self.message(Self.hold, #""release""#).verdict == .release)
        #expect(try Self.message(Self.hold, heldBy: ["restore", "eve"]).verdict == .release)
        #expect(
            try Self.message(#""deletion","operation":"delete","reason":"duplicate: x""#).verdict == .release)
    }

    @Test("of two members with the same message, at most one deletes it")
    func duplicates() {
        let ranked = [
            Self.entry(), Self.entry(waiting: ["anna"]), Self.entry(heldBy: []),
            Self.entry(heldBy: ["take-over", "eve"]), Self.entry(heldBy: ["eve"]),
        ]
        for (own, entry) in ranked.enumerated() {
            for (index, var other) in ranked.enumerated() {
                let verdict = RecoveredMessage(entry: entry, elsewhere: ["mx2": other]).verdict
                #expect(verdict == (index > own ? .delete(reason: "duplicate: queued on mx2") : .release))
                other.offeredTo = "0123"
                #expect(RecoveredMessage(entry: entry, elsewhere: ["mx2": other]).verdict == .release)
            }
        }
    }

    private func sort(_ file: String, _ options: String...) async throws -> CommandRun {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try Data(file.utf8).write(to: path)
        defer { try? FileManager.default.removeItem(at: path) }
        let backend = FakeBackend()
        backend.with { $0.entries = [Self.entry()] }
        return try await CommandRun.of(["queue", "sort", path.path] + options, backend)
    }

    @Test("it changes nothing without a confirmation, and reads files with CRLF and a cut line")
    func confirmation() async throws {
        let delivery = #"{"kind":"delivery","id":"\#(Self.id)","rcpt_to":["anna","bob"]}"#
        let run = try await sort("{\"kind\":\"cut\r\n\(delivery)\r\n")
        #expect(run.errors.contains("skipped 1 damaged line"))
        #expect(
            run.errors.contains("will not delete 1 duplicate and release 0 messages without confirmation"))
        #expect(run.outcome == .refused)
    }

    @Test("it reads an event after a byte order mark, and one with spaces", arguments: [":", ": "])
    func savedByOtherPrograms(_ colon: String) async throws {
        let delivery = #"{"kind":"delivery","id":"\#(Self.id)","rcpt_to":["anna","bob"]}"#
        let run = try await sort("\u{FEFF}" + delivery.replacing(":", with: colon), "--dry-run")
        #expect(run.output.contains("would delete 1 duplicate") && run.errors.isEmpty)
    }

    @Test("a second release from the quarantine stays held")
    func repeatedRelease() async throws {
        func release(_ copy: String) -> String {
            #"{"kind":"release","id":"Q","operation":"quarantine-release","to":["bob"],"copies":["\#(copy)"]}"#
                + "\n"
        }
        #expect(try await sort(release(Self.id) + release(Self.id), "--dry-run").outcome == .ok)
        #expect(try await sort(release(Self.id + #"","other"#), "--dry-run").outcome == .ok)
        let run = try await sort(release("other") + release(Self.id), "--dry-run")
        #expect(run.output.contains("\(Self.id)  keep    it was released from the quarantine more than once"))
        #expect(run.outcome == .partial)
    }

    @Test(
        "a file that has no events is refused",
        arguments: ["\u{1F}\u{8B}\u{8}", "{\0\"\0k\0\n", "one\ntwo\n", #"{"MESSAGE":"text"}"#])
    func otherFile(_ text: String) async throws {
        let run = try await sort(text, "--yes")
        #expect(run.errors.contains("is not an event file") && run.outcome == .refused)
    }
}
