import AdminProtocol
import FoundationEssentials
import Glibc
import Telemetry

/// What event files say about some messages. The files can be far larger than memory.
struct EventExtract {
    private static let quarantineRelease = "quarantine-release"

    private(set) var events: [String: [EventRecord]]
    /// Messages with the null sender whose delivery has ended.
    private(set) var finishedReports: Set<String> = []
    /// By the id in the quarantine and a recipient: the ids of the copies that each release made.
    private var releases: [[String]: Set<[String]>] = [:]

    init(ids: [String]) { events = Dictionary(ids.map { ($0, []) }) { first, _ in first } }

    /// The copies of a quarantined message that was released to one recipient more than once.
    var repeatedReleases: Set<String> { Set(releases.values.filter { $0.count > 1 }.joined().joined()) }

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
            if !add(UnsafeRawBufferPointer(start: buffer, count: length)) { skipped += 1 }
            if count % 10_000 == 0 {
                progress.show(Table.harmless("\(path): \(Wording.count(count, "line"))"))
            }
        }
        guard ferror(file) == 0 else { throw failure() }
        guard skipped * 2 <= count else {
            throw Complaint(
                "\(path) is not an event file, with one JSON event per line in UTF-8; "
                    + "if it is compressed, unpack it with `zcat -f`")
        }
        return skipped
    }

    /// Returns false if the line is no event.
    private mutating func add(_ line: UnsafeRawBufferPointer) -> Bool {
        guard line.last(where: { $0 > 0x20 }) == UInt8(ascii: "}") else { return false }
        guard mayMatter(line) else { return true }
        guard let event = try? JSONDecoder().decode(EventRecord.self, from: Data(line)) else { return false }
        guard let id = event.id else { return true }
        if event.kind != "reception" { events[id]?.append(event) }
        if event.endsDelivery, event.fields["from"] == .text("") { finishedReports.insert(id) }
        guard event.fields["operation"] == .text(Self.quarantineRelease) else { return true }
        for address in event.list("to") { releases[[id, address], default: []].insert(event.list("copies")) }
        return true
    }

    /// Decoding is slow. A line is only passed over if it has the form that a node writes.
    private func mayMatter(_ line: UnsafeRawBufferPointer) -> Bool {
        guard line.starts(with: #"{"at":""#.utf8), EventLine.has(field: "kind", line) else { return true }
        guard let id = EventLine.value("id", in: line) else { return false }
        return events[id] != nil || EventLine.value("from", in: line) == ""
            || EventLine.value("operation", in: line) == Self.quarantineRelease
    }
}

extension EventRecord {
    var endsDelivery: Bool { ["delivery", "bounce", "expiration"].contains(kind) }
}
