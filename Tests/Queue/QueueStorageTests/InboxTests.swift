import MailValues
import QueueEngine
import Testing
import Threads

@testable import QueueStorage

/// An hour of patience stands for "for ever": a test that waited for it would not end.
@Suite("Commits that can wait for others")
struct InboxTests {
    private static let hour = Duration.seconds(3_600)

    private static func put(into inbox: Inbox, patience: Duration) {
        let envelope = Envelope(
            id: QueueID(high: 1, low: 1), acceptedAt: Timestamp(seconds: 1), reversePath: .null,
            recipients: [],
            sizeOctets: 1, origin: Envelope.Origin(listener: "mx"))
        let message = NewMessage(envelope: envelope, content: [[1]], patience: patience)
        let commit = Inbox.Commit(changes: [.accept(message)], epoch: 1, lane: InlineLane()) { _ in }
        #expect(inbox.put(commit))
    }

    /// Puts one patient commit, and returns the commits that the writer gets while `meanwhile` runs.
    private static func taken(patience: Duration = hour, meanwhile: (Inbox) -> Void) async -> Int {
        let inbox = Inbox()
        put(into: inbox, patience: patience)
        return await withCheckedContinuation { continuation in
            WorkerThread(name: "writer") {
                var waiting = Inbox.Waiting()
                inbox.take(into: &waiting, patience: nil)
                continuation.resume(returning: waiting.commits.count)
            }.letGo()
            meanwhile(inbox)
        }
    }

    @Test("a commit is taken when its patience has ended, and not before")
    func patienceEnds() async {
        let begun = ContinuousClock.now
        #expect(await Self.taken(patience: .milliseconds(20)) { _ in } == 1)
        #expect(ContinuousClock.now - begun >= .milliseconds(20))
    }

    @Test("a commit with less patience takes the others along", arguments: [0, 5])
    func lessPatient(milliseconds: Int) async {
        #expect(await Self.taken { Self.put(into: $0, patience: .milliseconds(milliseconds)) } == 2)
    }

    @Test("a removal waits only while patient messages arrive", arguments: [false, true])
    func removal(isAfterMessage: Bool) {
        let inbox = Inbox(removalPatience: Self.hour)
        if isAfterMessage { Self.put(into: inbox, patience: Self.hour * 9) }
        let removal = QueueChange.remove(Sample.id(1), chunkCount: 0, recipientCount: 1)
        #expect(
            inbox.put(
                Inbox.Commit(
                    changes: [removal, .copyRecord(key: [1], value: nil)], epoch: 1, lane: InlineLane()
                ) { _ in }))
        var waiting = Inbox.Waiting()
        inbox.take(into: &waiting, patience: .zero)
        #expect((waiting.dueAt != nil) == isAfterMessage)
        #expect(waiting.dueAt ?? Inbox.now <= Inbox.now + Self.hour)
    }

    @Test(
        "a removal gets the slack of new mail, unless delivery lags",
        arguments: [(1_000, true), (1_001, false)])
    func slack(lagMilliseconds: Int, waits: Bool) throws {
        let inbox = Inbox()
        var message = Sample.message(lagMilliseconds)
        (message.patience, message.slack) = (Self.hour * 2, Self.hour * 2)
        for change: QueueChange in [
            .accept(message), .remove(Sample.id(0), chunkCount: 0, recipientCount: 1),
        ] {
            #expect(inbox.put(Inbox.Commit(changes: [change], epoch: 1, lane: InlineLane()) { _ in }))
        }
        var waiting = Inbox.Waiting()
        inbox.take(into: &waiting, patience: .zero)
        let dueAt = try #require(waiting.dueAt)
        #expect((dueAt > Inbox.now + Self.hour) == waits)
    }

    @Test("a full batch does not wait")
    func fullBatch() async {
        let count = await Self.taken { inbox in
            for _ in 1..<BatchTarget.commitsMost { Self.put(into: inbox, patience: Self.hour) }
        }
        #expect(count == BatchTarget.commitsMost)
    }

    @Test("other work, or closing the store, ends the wait")
    func otherWork() async {
        #expect(
            await Self.taken { inbox in _ = inbox.put { $0.drops.append((QueueID(high: 2, low: 2), 1)) } }
                == 1)
        #expect(await Self.taken { $0.close() } == 1)
    }
}
