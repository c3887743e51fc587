import FoundationEssentials
import QueueEngine
import StoredRecords
import TestSupport
import Testing

@Suite("Stored records") struct RecordFormTests {
    private struct Counts: Codable, Equatable {
        var hits: Int
        var note: String?
    }

    private let form = RecordForm<Counts>(version: 1)
    private let store = MemoryQueue()

    private func put(_ notes: [String: String]) async throws {
        try await store.commit(notes.map { .note(key: Array($0.utf8), value: Array($1.utf8)) })
    }

    @Test("a record has its version, and a reader that knows no versions reads it")
    func written() throws {
        let octets = form.octets(of: Counts(hits: 3))
        #expect(String(decoding: octets, as: UTF8.self) == #"{"hits":3,"recordVersion":1}"#)
        #expect(try JSONDecoder().decode(Counts.self, from: Data(octets)) == Counts(hits: 3))
    }

    @Test("a number that JSON does not have is stored and read again")
    func infinite() throws {
        let form = RecordForm<[String: Double]>(version: 1)
        #expect(try form.value(from: form.octets(of: ["rate": .infinity]))["rate"] == .infinity)
    }

    @Test(
        "a record without a version or with a further field is read",
        arguments: [#"{"hits":3}"#, #"{"hits":3,"more":[],"recordVersion":1}"#])
    func read(_ text: String) throws {
        #expect(try form.value(from: Array(text.utf8)) == Counts(hits: 3))
    }

    @Test(
        "a record that cannot be read gives the reason",
        arguments: [
            (#"{"hits":3,"recordVersion":2}"#, RecordError.versionTooNew(found: 2, known: 1)),
            ("{}", .field("hits")), (#"{"hits":3,"note":4}"#, .field("note")), ("[]", .malformed),
            ("", .malformed),
        ])
    func refused(_ text: String, _ error: RecordError) {
        #expect(throws: error) { try form.value(from: Array(text.utf8)) }
    }

    @Test("an unreadable record hides no other, is reported once, and outlives being overwritten")
    func kept() async throws {
        try await put(["c/a": #"{"hits":1}"#, "c/b": #"{"hit":2}"#, "c/c": #"{"hits":3}"#])
        for _ in 1...2 { #expect(form.values(under: Array("c/".utf8), in: store).map(\.hits) == [1, 3]) }
        try await put(["c/b": #"{"hits":0}"#])
        let records = try store.unreadableRecords(countMost: 10)
        #expect(
            records.map { "\($0.name): \($0.reason)" } == [
                "c/b: its field hits is missing or has another form"
            ])
        #expect(
            store.contents.notes.values.contains { $0.reversed().starts(with: #"{"hit":2}"#.utf8.reversed()) }
        )
    }

    @Test("the list of unreadable records ends at its limit")
    func limit() async throws {
        try await put(["c/a": "", "c/b": "", "c/c": ""])
        #expect(form.values(under: Array("c/".utf8), in: store).isEmpty)
        #expect(try store.unreadableRecords(countMost: 2).map(\.name) == ["c/a", "c/b"])
    }
}
