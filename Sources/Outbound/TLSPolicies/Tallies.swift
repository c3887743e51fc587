import MailValues
import TransportSecurity

/// The report for one domain and day, until it is sent. Its JSON form is on disk.
struct Tally: Sendable, Equatable, Codable {
    static let notePrefix = "tlsrpt/"
    /// Reports leave at a random time in this span after midnight UTC (RFC 8460 §4.1).
    static let delayLongest: Int64 = 4 * 3600
    /// RFC 8460 §5.5.
    static let retriesFor = Duration.seconds(86_400)

    let domain: String
    /// Days since 1970.
    let day: Int
    var report: TLSReport
    /// The next attempt to send it, in seconds since 1970.
    var dueAt: Int64

    init(domain: String, now: Timestamp, using random: inout some RandomNumberGenerator) {
        self.domain = domain
        day = Self.day(of: now)
        report = TLSReport(day: day, id: "\(day)x\(String(random.next() as UInt64, radix: 36))")
        dueAt = Int64(day + 1) * 86_400 + .random(in: 1...Self.delayLongest, using: &random)
    }

    static func day(of moment: Timestamp) -> Int { Int(moment.milliseconds / 86_400_000) }

    var due: Timestamp { Timestamp(seconds: dueAt) }
    var givenUpAt: Timestamp {
        Timestamp(seconds: Int64(day + 1) * 86_400 + Self.delayLongest) + Self.retriesFor
    }
    var noteKey: [UInt8] { Array("\(Self.notePrefix)\(report.id)".utf8) }
}

/// The reports that are not sent yet.
///
/// Sessions are counted at once. A later round looks up whether the domain wants reports, so delivery never waits for that.
struct Tallies {
    /// Reports in memory, and domains without a TLSRPT record that are remembered.
    static let countMost = 50_000
    /// For all reports. Beyond it, only sessions that add nothing new to a report are counted.
    static let octetsMost = 64 << 20

    /// By report id.
    private(set) var all: [String: Tally] = [:]
    /// The id of the report that new sessions of a domain go to.
    private var current: [String: String] = [:]
    private var octets = 0
    private var unchecked: Set<String> = []
    private var unstored: Set<String> = []
    private var unwanted: (day: Int, domains: Set<String>) = (0, [])

    init(_ stored: [Tally] = []) {
        for tally in stored.sorted(by: { $0.day < $1.day }) {
            all[tally.report.id] = tally
            current[tally.domain] = tally.report.id
            octets += tally.report.sizeOctets
        }
    }

    mutating func count(_ session: TLSSessionResult, for domain: String, sts: STSPolicy?, now: Timestamp) {
        let today = Tally.day(of: now)
        if unwanted.day != today { unwanted = (today, []) }
        guard !unwanted.domains.contains(domain) else { return }
        if current[domain].flatMap({ all[$0]?.day }) != today {
            guard all.count < Self.countMost, octets < Self.octetsMost else { return }
            var random = SystemRandomNumberGenerator()
            let tally = Tally(domain: domain, now: now, using: &random)
            (all[tally.report.id], current[domain]) = (tally, tally.report.id)
            unchecked.insert(tally.report.id)
            octets += tally.report.sizeOctets
        }
        guard let id = current[domain], var report = all[id]?.report else { return }
        let before = report.sizeOctets
        report.add(session, domain: domain, sts: sts)
        let growth = report.sizeOctets - before
        guard growth == 0 || octets < Self.octetsMost else { return }
        octets += growth
        all[id]?.report = report
        unstored.insert(id)
    }

    mutating func takeUnchecked() -> [Tally] { exchange(&unchecked, with: []).compactMap { all[$0] } }

    mutating func takeUnstored() -> [Tally] { exchange(&unstored, with: []).compactMap { all[$0] } }

    /// The domain has no TLSRPT record, so its sessions are not counted for the rest of the day.
    mutating func drop(_ tally: Tally) {
        _ = take(tally.report.id)
        if unwanted.domains.count < Self.countMost { unwanted.domains.insert(tally.domain) }
    }

    /// Later sessions begin a new report. Nil if another task has taken it.
    mutating func take(_ id: String) -> Tally? {
        guard let tally = all.removeValue(forKey: id) else { return nil }
        if current[tally.domain] == id { current[tally.domain] = nil }
        octets -= tally.report.sizeOctets
        return tally
    }

    mutating func putBack(_ tally: Tally) {
        all[tally.report.id] = tally
        octets += tally.report.sizeOctets
        unstored.insert(tally.report.id)
    }
}
