import AdminProtocol
import AdminSupport
import Foundation
import MailValues
import Testing

@testable import chappe

@Suite("chappe queue sort")
struct QueueSortTests {
    private typealias Verdict = RecoveredMessage.Verdict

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
    private static let reception = #"{"kind":"reception","id":"\#(id)"}"# + "\n"
    private static let bounce = #""bounce","rcpt_to":["anna","bob"]"#

    @Test("a message is deleted only if each waiting recipient is finished")
    func finished() throws {
        let anna = #""delivery","rcpt_to":["anna"]"#
        #expect(try Self.message(anna).verdict == .release(warning: "it is sent again to 1 recipient"))
        #expect(
            try Self.message(anna, #""delivery","rcpt_to":["bob"]"#).verdict
                == .delete(reason: "already delivered"))
        #expect(
            try Self.message(anna, #""expiration","rcpt_to":["bob"]"#).verdict
                == .delete(reason: "already bounced"))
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

    @Test("recipients are compared as octets")
    func equalStrings() throws {
        var entry = Self.entry()
        (entry.recipients[0].address, entry.recipients[1].address) = ("j\u{FC}rgen", "ju\u{308}rgen")
        let events = try Self.message(#""delivery","rcpt_to":["j\#u{FC}rgen"]"#).events
        #expect(
            RecoveredMessage(entry: entry, events: events).verdict
                == .release(warning: "it is sent again to 1 recipient"))
    }

    @Test("a deletion keeps the message held, unless it was recovered or was that of a duplicate")
    func deleted() throws {
        for later in [#""deferral""#, #""release","operation":"release""#] {
            #expect(try Self.message(Self.deletion, later).verdict == .keep(reason: "deleted by eve: spam"))
        }
        #expect(try Self.message(Self.deletion, #""release","operation":"recover""#).verdict == .release())
        #expect(
            try Self.message(#""deletion","operation":"delete","reason":"queue sort: x""#).verdict
                == .release())
    }

    @Test("a lost hold keeps the message held, until a release of that hold undoes it")
    func held() throws {
        let held = Verdict.keep(reason: "held by eve: lawsuit")
        for fields in [
            #""still_held_by":["eve"]"#, #""reason":"queue sort: x""#,
            #""by":"host:pc","still_held_by":["restore"]"#,
        ] {
            #expect(try Self.message(Self.hold, #""release","# + fields).verdict == held)
        }
        #expect(try Self.message(Self.hold, heldBy: ["restore", "host:pc"]).verdict == held)
        for fields in [#""by":"sam""#, #""by":"eve","still_held_by":["restore"]"#] {
            #expect(try Self.message(Self.hold, #""release","# + fields).verdict == .release())
        }
        #expect(
            try Self.message(Self.hold, #""delivery","rcpt_to":["bob"]"#, heldBy: ["restore", "eve"]).verdict
                == .release(warning: "it stays held by eve; it is sent again to 1 recipient"))
    }

    @Test("one release does not undo two holds, even if a clock that went back makes it the newest")
    func clock() throws {
        #expect(
            try Self.message(Self.hold, Self.hold, #""release""#).verdict
                == .keep(reason: "held by eve: lawsuit"))
    }

    @Test("a message stays held if its recipients have moved to another one")
    func moved() throws {
        #expect(
            try Self.message(#""release","copies":["S"]"#).verdict
                == .keep(reason: "recipients were moved to S"))
        #expect(
            try Self.message(#""amendment","operation":"erase-recipient""#, #""release""#).verdict
                == .keep(reason: "a recipient was erased, and the others got a message with a new id"))
    }

    @Test("of two held copies, one is released and none is deleted")
    func doubtfulCopies() {
        let ranked = [
            Self.entry(heldBy: ["restore", "store"]), Self.entry(), Self.entry(),
            Self.entry(waiting: ["anna"]),
            Self.entry(heldBy: ["take-over", "eve"]),
        ]
        for (own, entry) in ranked.enumerated() {
            for (index, other) in ranked.enumerated() where index != own {
                let message = RecoveredMessage(
                    entry: entry, member: "mx\(own)", elsewhere: ["mx\(index)": other])
                let expected: Verdict =
                    index > own
                    ? .postpone(reason: "it is also held on mx\(index)")
                    : .release(warning: own == 4 ? "it stays held by eve" : nil)
                #expect(message.verdict == expected)
            }
        }
    }

    @Test("a copy replaces a message if it is readable, stays on its member, and has the same holds")
    func replaced() {
        func verdict(own: [String] = [], other: [String], offeredTo: String? = nil) -> Verdict {
            var copy = Self.entry(heldBy: other)
            copy.offeredTo = offeredTo
            return RecoveredMessage(entry: Self.entry(heldBy: ["restore"] + own), elsewhere: ["mx2": copy])
                .verdict
        }
        #expect(verdict(other: []) == .delete(reason: "queued on mx2"))
        #expect(verdict(own: ["eve", "store"], other: ["eve"]) == .delete(reason: "queued on mx2"))
        #expect(verdict(other: ["store"]) == .release())
        #expect(
            verdict(other: [], offeredTo: "0123") == .postpone(reason: "mx2 is handing it over")
        )
        #expect(
            verdict(own: ["eve"], other: [])
                == .keep(reason: "it is also queued on mx2, and lacks a hold there"))
    }

    private func sort(_ file: String, _ options: String...) async throws -> CommandRun {
        try await sort(octets: Array(file.utf8), options)
    }

    private func sort(octets: [UInt8], _ options: [String]) async throws -> CommandRun {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try Data(octets).write(to: path)
        defer { try? FileManager.default.removeItem(at: path) }
        let backend = FakeBackend()
        backend.with { $0.entries = [Self.entry()] }
        return try await CommandRun.of(["queue", "sort", path.path] + options, backend)
    }

    @Test("it changes nothing without a confirmation, and reads files with CRLF and a cut line")
    func confirmation() async throws {
        let delivery = #"{"kind":"delivery","id":"\#(Self.id)","rcpt_to":["anna","bob"]}"#
        let run = try await sort("{\"kind\":\"cut\r\n\(delivery)\r\n")
        #expect(run.errors.contains("; 1 damaged line"))
        #expect(
            run.errors.contains("will not delete 1 duplicate, release 0 messages and keep 0 unclear messages")
        )
        #expect(run.outcome == .refused)
    }

    @Test("it reads an event after a byte order mark, and one with spaces", arguments: [":", ": "])
    func savedByOtherPrograms(_ colon: String) async throws {
        let delivery = #"{"kind":"delivery","id":"\#(Self.id)","rcpt_to":["anna","bob"]}"#
        let run = try await sort("\u{FEFF}" + delivery.replacing(":", with: colon), "--dry-run")
        #expect(run.output.contains("would delete 1 duplicate") && !run.errors.contains("damaged"))
    }

    @Test("it shows the period of a file, and keeps a message whose events are not in it")
    func missingEvents() async throws {
        let start = #"{"at":"2027-01-02T00:00:00.000+00:00","kind":"lifecycle"}"# + "\n"
        let takeOver = #"{"at":"2027-01-03T00:00:00.000+00:00","kind":"handover","id":"\#(Self.id)"}"#
        let run = try await sort(start + takeOver, "--yes")
        #expect(run.output.contains("keep    the files lack its events") && run.outcome == .partial)
        #expect(run.errors.contains("events from 2027-01-02") && run.errors.contains(" to 2027-01-03"))
        #expect(try await sort("", "--yes").errors.contains(": no events"))
        for field in [#""report":"\#(Self.id)""#, #""copies":["\#(Self.id)"]"#] {
            let made = #"{"at":"2027-01-01T00:00:00.000+00:00","kind":"dsn","id":"other",\#(field)}"#
            #expect(try await sort(start + made, "--dry-run").output.contains("release 1 message"))
        }
    }

    @Test(
        "it reads an event that follows damage in its line",
        arguments: ["\0\0\0", #"{"at":"2027-01-01T00:00:00.000+00:00","kind":"hold","id":"other","by":"{"#])
    func afterDamage(_ damage: String) async throws {
        let deletion = #"{"at":"2027-01-02T00:00:00.000+00:00","kind":\#(Self.deletion),"id":"\#(Self.id)"}"#
        let run = try await sort(Self.reception + damage + deletion, "--dry-run")
        #expect(run.output.contains("deleted by eve") && run.errors.contains("1 damaged line"))
    }

    @Test("it reads a line just below the limit and what follows it, and refuses a longer one")
    func longLine() async throws {
        func file(_ length: Int) -> [UInt8] {
            Array(#"{"kind":"lifecycle"}\#n"#.utf8) + [UInt8](repeating: 0, count: length)
                + "\n\(Self.reception)".utf8
        }
        let limit = EventExtract.lineOctetsMost
        #expect(try await sort(octets: file(limit - 1), ["--dry-run"]).output.contains("release 1 message"))
        #expect(try await sort(octets: file(limit), ["--yes"]).errors.contains("a line has 64 MiB or more"))
    }

    @Test("a file with a compressed part is refused")
    func compressedPart() async throws {
        let run = try await sort(
            octets: Array((Self.reception + Self.reception).utf8) + [0x1F, 0x8B, 0x08], ["--yes"])
        #expect(run.errors.contains("zcat -f") && run.outcome == .refused)
    }

    @Test("a second release from the quarantine stays held")
    func repeatedRelease() async throws {
        func release(_ copy: String) -> String {
            #"{"kind":"release","id":"Q","operation":"quarantine-release","to":["bob"],"copies":["\#(copy)"]}"#
                + "\n" + Self.reception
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
