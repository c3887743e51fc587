import AdminProtocol
import FoundationEssentials
import Glibc
import Telemetry

/// What event files say about some messages. The files can be far larger than memory.
struct EventExtract {
    struct FileSummary {
        /// Lines of which all or a part is no event.
        var damaged = 0
        var period: ClosedRange<Moment>?

        fileprivate mutating func add(_ time: Moment?) {
            guard let time else { return }
            period = min(time, period?.lowerBound ?? time)...max(time, period?.upperBound ?? time)
        }
    }

    /// Far more than any event, or than the NUL bytes that a power cut leaves.
    static let lineOctetsMost = 64 << 20

    private static let eventStart = Array(#"{"at":""#.utf8)
    private static let gzipStart: [UInt8] = [0x1F, 0x8B, 0x08]

    private(set) var events: [String: [EventRecord]]
    /// The messages whose reception, creation or attempt is in the files. Other events can be from after the recovery.
    private(set) var covered: Set<String> = []
    /// Messages with the null sender whose delivery has ended.
    private(set) var finishedReports: Set<String> = []
    /// By the id in the quarantine and a recipient: the ids of the copies that each release made.
    private var releases: [[String]: Set<[String]>] = [:]

    init(ids: [String]) { events = Dictionary(ids.map { ($0, []) }) { first, _ in first } }

    /// The copies of a quarantined message that was released to one recipient more than once.
    var repeatedReleases: Set<String> { Set(releases.values.filter { $0.count > 1 }.joined().joined()) }

    /// Reads a file, or standard input for `-`.
    mutating func read(_ path: String, progress: ProgressLine) throws -> FileSummary {
        var (count, unread, summary) = (0, 0, FileSummary())
        let otherFile = Complaint(
            "\(path) is not an event file, with one JSON event per line in UTF-8; "
                + "if all or a part of it is compressed, unpack it with `zcat -f`")
        try Self.forEachLine(of: path) { line in
            guard !line.starts(with: Self.gzipStart) else { throw otherFile }
            let start = Self.startOfLastEvent(in: line)
            let isEvent = add(UnsafeRawBufferPointer(rebasing: line[start...]), &summary)
            count += 1
            if !isEvent { unread += 1 }
            if !isEvent || start > 0 { summary.damaged += 1 }
            if count % 10_000 == 0 {
                progress.show(Table.harmless("\(path): \(Wording.count(count, "line"))"))
            }
        }
        guard unread * 2 <= count else { throw otherFile }
        return summary
    }

    /// `getline` would put a line of any length into memory.
    private static func forEachLine(of path: String, _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
        func failure() -> Complaint { Complaint("cannot read \(path): \(String(cString: strerror(errno)))") }
        guard let file = path == "-" ? fdopen(dup(STDIN_FILENO), "r") : fopen(path, "re") else {
            throw failure()
        }
        let buffer = UnsafeMutableRawPointer.allocate(byteCount: lineOctetsMost, alignment: 1)
        defer {
            buffer.deallocate()
            fclose(file)
        }
        var end = 0
        while case let added = fread(buffer + end, 1, min(1 << 20, lineOctetsMost - end), file), added > 0 {
            var start = 0
            end += added
            while let feed = memchr(buffer + start, 0x0A, end - start) {
                try body(UnsafeRawBufferPointer(start: buffer + start, count: feed - buffer - start))
                start = feed - buffer + 1
            }
            end -= start
            memmove(buffer, buffer + start, end)
            guard end < lineOctetsMost else {
                throw Complaint(
                    "\(path) is not an event file: a line has \(lineOctetsMost >> 20) MiB or more")
            }
        }
        guard ferror(file) == 0 else { throw failure() }
        if end > 0 { try body(UnsafeRawBufferPointer(start: buffer, count: end)) }
    }

    /// After a full disk or a power cut, an event can follow a cut line or NUL bytes. Inside an event, quotation marks are escaped.
    private static func startOfLastEvent(in line: UnsafeRawBufferPointer) -> Int {
        var (last, next) = (0, 1)
        while let base = line.baseAddress, next < line.count,
            let brace = memchr(base + next, CInt(eventStart[0]), line.count - next)
        {
            let index = UnsafeRawPointer(brace) - base
            if line[index...].starts(with: eventStart) { last = index }
            next = index + 1
        }
        return line[..<last].elementsEqual("\u{FEFF}".utf8) ? 0 : last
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
        var ids = event.list("copies") + [event.fields["report"]?.description].compactMap(\.self)
        if event.endsDelivery || ["reception", "deferral"].contains(event.kind) { ids.append(id) }
        covered.formUnion(ids.filter { events[$0] != nil })
        if event.kind != "reception" { events[id]?.append(event) }
        if event.endsDelivery, event.fields["from"] == .text("") { finishedReports.insert(id) }
        guard event.fields["operation"] == .text("quarantine-release") else { return true }
        for address in event.list("to") { releases[[id, address], default: []].insert(event.list("copies")) }
        return true
    }

    /// Decoding is slow. A line is only passed over if it has the form that a node writes.
    private func mayMatter(_ line: UnsafeRawBufferPointer) -> Bool {
        guard line.starts(with: Self.eventStart), EventLine.has(field: "kind", line) else { return true }
        guard let id = EventLine.value("id", in: line) else { return false }
        return events[id] != nil || EventLine.value("from", in: line) == ""
            || EventLine.has(field: "copies", line) || EventLine.has(field: "report", line)
    }
}

extension EventRecord {
    var endsDelivery: Bool { ["delivery", "bounce", "expiration"].contains(kind) }
}
