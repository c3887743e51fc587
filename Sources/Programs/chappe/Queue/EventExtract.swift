import AdminProtocol
import FoundationEssentials
import Glibc
import Telemetry

/// What event files say about some messages. The files can be far larger than memory.
struct EventExtract {
    struct FileSummary {
        /// Lines that are no events. A full disk can cut a line.
        var skipped = 0
        var period: ClosedRange<Moment>?

        fileprivate mutating func add(_ time: Moment?) {
            guard let time else { return }
            period = min(time, period?.lowerBound ?? time)...max(time, period?.upperBound ?? time)
        }
    }

    private static let quarantineRelease = "quarantine-release"

    private(set) var events: [String: [EventRecord]]
    /// The messages whose reception or attempt is in the files. Other events can be from after the recovery.
    private(set) var covered: Set<String> = []
    /// Messages with the null sender whose delivery has ended.
    private(set) var finishedReports: Set<String> = []
    /// By the id in the quarantine and a recipient: the ids of the copies that each release made.
    private var releases: [[String]: Set<[String]>] = [:]

    init(ids: [String]) { events = Dictionary(ids.map { ($0, []) }) { first, _ in first } }

    /// The copies of a quarantined message that was released to one recipient more than once.
    var repeatedReleases: Set<String> { Set(releases.values.filter { $0.count > 1 }.joined().joined()) }

    /// Reads a file, or standard input for `-`.
    mutating func read(_ path: String, progress: ProgressLine) throws(Complaint) -> FileSummary {
        func failure() -> Complaint { Complaint("cannot read \(path): \(String(cString: strerror(errno)))") }
        guard let file = path == "-" ? fdopen(dup(STDIN_FILENO), "r") : fopen(path, "re") else {
            throw failure()
        }
        var (buffer, capacity) = (UnsafeMutablePointer<CChar>?.none, 0)
        defer {
            free(buffer)
            fclose(file)
        }
        var (count, summary) = (0, FileSummary())
        while case let length = getline(&buffer, &capacity, file), length > 0, let buffer {
            count += 1
            if !add(UnsafeRawBufferPointer(start: buffer, count: length), &summary) { summary.skipped += 1 }
            if count % 10_000 == 0 {
                progress.show(Table.harmless("\(path): \(Wording.count(count, "line"))"))
            }
        }
        guard ferror(file) == 0 else { throw failure() }
        guard summary.skipped * 2 <= count else {
            throw Complaint(
                "\(path) is not an event file, with one JSON event per line in UTF-8; "
                    + "if it is compressed, unpack it with `zcat -f`")
        }
        return summary
    }

    /// Returns false if the line is no event.
    private mutating func add(_ line: UnsafeRawBufferPointer, _ summary: inout FileSummary) -> Bool {
        guard line.last(where: { $0 > 0x20 }) == UInt8(ascii: "}") else { return false }
        guard mayMatter(line) else {
            let time = line.dropFirst(EventLine.timeOffset).prefix(EventLine.timeOctets)
            summary.add(Moment(String(decoding: time, as: UTF8.self)))
            return true
        }
        guard let event = try? JSONDecoder().decode(EventRecord.self, from: Data(line)) else { return false }
        summary.add(event.at)
        guard let id = event.id else { return true }
        if events[id] != nil, event.endsDelivery || ["reception", "deferral"].contains(event.kind) {
            covered.insert(id)
        }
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
