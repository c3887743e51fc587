import MailValues

/// Finds which of the expected receipts a receiver has, by comparing ever smaller ranges.
///
/// Equal sets cost one request. One request is open at a time. Requests and replies are bounded by
/// `HandoverLimits.rangesPerProbe` and `listedReceipts`.
package struct ReceiptComparison: Sendable {
    private let table: ReceiptTable
    /// Ranges still to compare.
    private var open: [Part]
    private var asked: [Part] = []
    /// Pairs replies with requests.
    package private(set) var number: UInt32 = 0
    /// Expected receipts that the receiver does not have.
    private(set) var missing: [Receipt] = []

    private struct Part {
        var places: Range<Int>
        var first: QueueID
        var last: QueueID
    }

    package init(_ receipts: some Sequence<Receipt>) {
        table = ReceiptTable(receipts)
        open = []
        if let first = table.receipts.first, let last = table.receipts.last {
            open = [Part(places: 0..<table.receipts.count, first: first.id, last: last.id)]
        }
    }

    var isOver: Bool { open.isEmpty && asked.isEmpty }

    /// Whether this receipt is one of those being compared.
    func covers(_ receipt: Receipt) -> Bool {
        table.receipts[table.places(from: receipt.id, through: receipt.id)].contains(receipt)
    }

    /// The next request, or the last one if it is unanswered.
    mutating func question(limits: HandoverLimits) -> [IDRange] {
        if asked.isEmpty {
            number &+= 1
            asked = Array(open.suffix(limits.rangesPerProbe))
            open.removeLast(asked.count)
        }
        return asked.map { IDRange($0.first, $0.last, table.summary(of: $0.places)) }
    }

    /// Applies the reply to request `number`. Returns false if it does not match the open request.
    package mutating func take(_ answers: [RangeAnswer], to number: UInt32, limits: HandoverLimits) -> Bool {
        guard number == self.number, !asked.isEmpty, answers.count == asked.count else { return false }
        for (part, answer) in zip(asked, answers) {
            switch answer {
            case .same: break
            case .receipts(let theirs):
                let theirs = Set(theirs)
                missing += table.receipts[part.places].filter { !theirs.contains($0) }
            case .differs where part.places.count == 1: missing += table.receipts[part.places]
            case .differs: split(part, limits: limits)
            }
        }
        asked = []
        return true
    }

    /// Splits a range into parts of equal size. A single id is never split, since it has at most one receipt.
    private mutating func split(_ part: Part, limits: HandoverLimits) {
        let count = part.places.count
        let step = max(1, (count + limits.rangeFanOut - 1) / limits.rangeFanOut)
        var start = part.places.lowerBound
        while start < part.places.upperBound {
            let end = min(start + step, part.places.upperBound)
            // The gaps between parts hold none of our ids and need no comparison.
            open.append(
                Part(places: start..<end, first: table.receipts[start].id, last: table.receipts[end - 1].id))
            start = end
        }
    }
}
