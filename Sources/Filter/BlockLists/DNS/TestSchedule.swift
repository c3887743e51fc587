import ClusterInterface
import FilterValues
import MailValues
import ReplicatedFacts

/// The result of one health test of a list.
struct TestResult {
    var fault: ListFault?
    var at: Timestamp
    var by: NodeID?
}

extension TestResult {
    init?(_ value: SharedValue) {
        guard let fields = NumberedFields(value.octets) else { return nil }
        let text = fields.text(2)
        self.init(fault: text.isEmpty ? nil : ListFault(text), at: fields.time(1), by: value.origin)
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        writer.number(1, UInt64(clamping: at.milliseconds))
        writer.bytes(2, (fault?.description ?? "").utf8)
        return writer.octets
    }
}

/// Decides which member's test result applies, and when this node tests.
struct TestSchedule {
    /// The time until a list that did not answer is tested again.
    static let retryInterval = Duration.seconds(30)
    /// How long a node waits for the responsible member, which may not use the list at all.
    static let takeoverDelay = Duration.seconds(5)

    private(set) var current: TestResult?
    private var lastOwn: TestResult?
    private var waitingSince: Timestamp?
    private var isTesting = false

    /// Returns whether this node must begin a test.
    mutating func update(
        _ results: [TestResult], tester: NodeID, own: NodeID, interval: Duration, now: Timestamp
    ) -> Bool {
        current = results.first { $0.by == tester } ?? results.max { $0.at < $1.at }
        waitingSince = current == nil ? waitingSince ?? now : nil
        let takesOver = waitingSince.map { now - $0 >= Self.takeoverDelay } ?? (current?.by == own)
        guard !isTesting, tester == own || takesOver else { return false }
        if let lastOwn, lastOwn.by == own, lastOwn.at <= now {
            let delay = lastOwn.fault == .noAnswer ? min(interval, Self.retryInterval) : interval
            guard now - lastOwn.at >= delay else { return false }
        }
        isTesting = true
        return true
    }

    mutating func finish(_ result: TestResult) { (current, lastOwn, isTesting) = (result, result, false) }
}
