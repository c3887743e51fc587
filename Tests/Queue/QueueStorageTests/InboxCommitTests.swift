import MailValues
import QueueEngine
import Testing

@testable import QueueStorage

@Suite("What the writer needs to know about a commit")
struct InboxCommitTests {
    struct Case: Sendable {
        let changes: [QueueChange]
        var isArrival = false
        var isIntake = false
        var isRemoval = false
    }

    private static let id = Sample.id(1)
    private static let accept = QueueChange.accept(Sample.message(1))
    private static let remove = QueueChange.remove(id, chunkCount: 0, recipientCount: 1)
    private static let line = QueueChange.ledger(LedgerLine(id: id, at: id.time, line: [1]))
    private static let note = QueueChange.note(key: [1], value: [2])
    private static let copyRecord = QueueChange.copyRecord(key: [1], value: nil)
    private static let dropCopy = QueueChange.removeCopyContent(slot: id, chunkCount: 0)

    @Test(
        "only new mail may pass others or be refused as full, and only a removal may wait",
        arguments: [
            Case(changes: [accept, line, copyRecord], isArrival: true, isIntake: true),
            Case(changes: [accept, note], isIntake: true),
            Case(changes: [accept, dropCopy], isIntake: true),
            Case(changes: [accept, .accept(Sample.message(2))], isIntake: true),
            Case(changes: [.progress(id, []), accept]),
            Case(changes: [remove, accept]),
            Case(changes: [remove, line, note, copyRecord], isRemoval: true),
            Case(changes: [remove, dropCopy]),
            Case(changes: [.amend(Sample.message(1).envelope), remove]),
            Case(changes: []),
        ])
    func kinds(_ sample: Case) {
        let commit = Inbox.Commit(changes: sample.changes, epoch: 1, lane: InlineLane()) { _ in }
        #expect(commit.arrival == (sample.isArrival ? Self.id : nil))
        #expect(commit.isIntake == sample.isIntake)
        #expect(commit.removed == (sample.isRemoval ? Self.id : nil))
    }
}
