import AdminProtocol
import FoundationEssentials
import Glibc

/// What event files say about some messages. The files can be far larger than memory.
struct EventExtract {
    private static let idField = #""id":""#
    /// Lines with one of these are read, whatever their id.
    private static let marks = [#""from":"""#, #""quarantine-release""#]

    private(set) var events: [String: [EventRecord]]
    /// Messages with the null sender whose delivery has ended.
    private(set) var finishedReports: Set<String> = []
    /// By the id in the quarantine and a recipient: the ids of the released copies.
    private var releases: [[String]: Set<String>] = [:]

    init(ids: [String]) { events = Dictionary(ids.map { ($0, []) }) { first, _ in first } }

    /// The copies that share their quarantined message and a recipient with another copy.
    var repeatedReleases: Set<String> { Set(releases.values.filter { $0.count > 1 }.joined()) }

    /// Returns the number of lines that are no events. A full disk can cut a line.
    mutating func read(_ path: String, progress: ProgressLine) throws(Complaint) -> Int {
        func failure() -> Complaint { Complaint("cannot read \(path): \(String(cString: strerror(errno)))") }
        guard let file = fopen(path, "re") else { throw failure() }
        var (buffer, capacity) = (UnsafeMutablePointer<CChar>?.none, 0)
        defer {
            free(buffer)
            fclose(file)
        }
        var (count, skipped) = (0, 0)
        while case let length = getline(&buffer, &capacity, file), length > 0, let buffer {
            count += 1
            if !add(buffer, length: length) { skipped += 1 }
            if count % 10_000 == 0 {
                progress.show(Table.harmless("\(path): \(Wording.count(count, "line"))"))
            }
        }
        guard ferror(file) == 0 else { throw failure() }
        guard skipped * 2 <= count else {
            throw Complaint("\(path) is not an event file; if it is compressed, unpack it with `zcat -f`")
        }
        return skipped
    }

    /// Returns false if the line is no event. Only the lines that matter are decoded.
    private mutating func add(_ text: UnsafePointer<CChar>, length: Int) -> Bool {
        let line = UnsafeRawBufferPointer(start: text, count: length)
        guard line.starts(with: "{\"".utf8), line.last(where: { $0 > 0x20 }) == UInt8(ascii: "}") else {
            return false
        }
        guard let field = strstr(text, Self.idField) else { return true }
        let start = UnsafePointer(field) - text + Self.idField.utf8.count
        let id = String(decoding: line[start...].prefix { $0 != UInt8(ascii: "\"") }, as: UTF8.self)
        guard events[id] != nil || Self.marks.contains(where: { strstr(text, $0) != nil }) else {
            return true
        }
        guard let event = try? JSONDecoder().decode(EventRecord.self, from: Data(line)) else { return false }
        if event.kind != "reception" { events[id]?.append(event) }
        if event.endsDelivery, event.fields["from"] == .text("") { finishedReports.insert(id) }
        guard event.fields["operation"] == .text("quarantine-release") else { return true }
        for address in event.list("to") {
            releases[[id, address], default: []].formUnion(event.list("copies"))
        }
        return true
    }
}

extension EventRecord {
    var endsDelivery: Bool { ["delivery", "bounce", "expiration"].contains(kind) }
}
