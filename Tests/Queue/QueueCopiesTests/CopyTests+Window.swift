import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing
import Timers

@testable import QueueCopies

/// Several calls in flight.
extension CopyTests {
    private var store: CopyingStore { owner.service.store }
    private var link: Int { store.state.withLock { $0.link(to: holder.id) } ?? 0 }

    private func accept(batches: Int) async throws -> [Answer] {
        let content = [UInt8](repeating: 7, count: CopyCall.batchOctets / 2)
        var answers: [Answer] = []
        for low in 1...UInt64(2 * batches) {
            answers.append(try await accept([content], id: QueueID(high: 1, low: low)))
        }
        return answers
    }

    @Test("the batches in flight grow to their limit, and may arrive in reverse order")
    func windowLimit() async throws {
        let answers = try await accept(batches: 2 * CallLimits.urgentMost)
        var counts: [Int] = []
        await owner.service.stepWithWindow(toHolder: holder.id) {
            counts.append($0)
            return $0 - 1
        }
        #expect(counts.first == CallWindow.batchesFirst && counts.max() == CallLimits.urgentMost)
        #expect(answers.allSatisfy { $0.isAccepted == true } && holder.service.counts.held == answers.count)
    }

    @Test("a copy waits for others only if its message has the patience", arguments: [true, false])
    func lingering(isPatient: Bool) async throws {
        let woken = Mutex<[Int?]>([])
        store.wake.set { index in woken.withLock { $0.append(index) } }
        let answer = try await accept(patience: CopyService.linger / (isPatient ? 1 : 2))
        #expect(woken.withLock { $0 } == [isPatient ? nil : link] && answer.isAccepted == nil)
        _ = await owner.service.step(toHolder: holder.id)
        #expect(answer.isAccepted == true && holder.service.hasCopy(of: Self.id))
    }

    @Test("copies gather until the slack ends, a client cannot wait, or the batch is large")
    func gathering() async throws {
        let slack = Duration.milliseconds(40)
        _ = try await accept(patience: slack, slack: slack)
        func isSent(after time: Duration = .zero, _ change: (inout HolderLink) -> Void = { _ in }) -> Bool {
            var link = store.link(self.link) { $0 }
            link.window = CallWindow(round: 1, conditions: store.conditions)
            change(&link)
            return link.takeBatch(laterAtMost: 1, now: cluster.clock.now + time) != nil
        }
        let ends = (1..<CallWindow.gatheredJobsMost).map { QueueID(high: 3, low: UInt64($0)) }
        #expect(!isSent(after: slack / 2) { $0.later += ends.dropLast() })
        #expect(isSent { $0.later += ends })
        #expect(isSent(after: slack - CopyService.linger))
        #expect(isSent { $0.urgent.append(.init(id: ends[0])) })
        for id in ends.prefix(2) {
            _ = try await accept(
                [Array(repeating: 7, count: CopyCall.batchOctets / 2)], id: id, patience: slack, slack: slack)
        }
        #expect(isSent())
    }

    @Test(
        "the end of a message waits for the next copy only during the slack of the last", arguments: [0, 40])
    func gatheringEnds(milliseconds: Int) async throws {
        let slack = Duration.milliseconds(milliseconds)
        _ = try await accept(patience: slack, slack: slack)
        await work(owner)
        var link = store.link(self.link) { $0 }
        #expect(link.urgent.isEmpty && !link.isGathering(at: cluster.clock.now))
        link.later.append(Self.id)
        #expect(link.isGathering(at: cluster.clock.now + slack / 2) == (slack > .zero))
        #expect(!link.isGathering(at: cluster.clock.now + slack))
    }

    @Test("a copy with slack starts the timer, also behind a call in flight")
    func gatheringBehindCall() async throws {
        _ = try await accept()
        store.openWindow(link)
        #expect(store.takeBatch(link) != nil)
        let woken = Mutex<[Int?]>([])
        store.wake.set { index in woken.withLock { $0.append(index) } }
        _ = try await accept(id: QueueID(high: 3, low: 1), patience: .seconds(1), slack: .seconds(1))
        #expect(woken.withLock { $0 } == [nil])
    }

    @Test("calls that wait at the holder share one commit, and its failure", arguments: [true, false])
    func sharedCommit(isStored: Bool) async throws {
        let answers = try await accept(batches: 3)
        let (before, side) = (holder.disk.contents.commitCount, holder.service.holder)
        if !isStored { holder.disk.fail(1, with: .sick(detail: "test")) }
        let step = try await side.inTurn(of: owner.id) {
            let step = Task { await store.stepWithWindow(link, wakeup: Wakeup()) { true } }
            while side.writes.withLock({ $0[owner.id]?.count }) != 3, !Task.isCancelled { await Task.yield() }
            return step
        }
        _ = await step.value
        #expect(answers.allSatisfy { $0.isAccepted == true })
        #expect(store.link(link) { $0.tally.missing } == (isStored ? 0 : answers.count))
        if isStored { #expect(holder.disk.contents.commitCount == before + 1) }
    }

    @Test(
        "a change waits for the copy of its message, whether that is in flight or not sent yet",
        arguments: [1, 12])
    func changeAfterCopy(low: Int) async throws {
        _ = try await accept(batches: 6)
        let id = QueueID(high: 1, low: UInt64(low))
        var envelope = try #require(try owner.disk.envelope(id))
        envelope.add(Envelope.Hold(by: "operator", reason: "test", since: cluster.clock.now))
        store.commitWithoutWaiting([.amend(envelope)])
        await owner.service.stepWithWindow(toHolder: holder.id) {
            cluster.clock.advance(by: CallWindow.spacingLeast)
            return $0 - 1
        }
        await killOwner()
        #expect(try holder.disk.envelope(id)?.holds == envelope.holds)
    }

    @Test(
        "packed copies overlap only if the holder's answer allows packed content", arguments: [true, false])
    func packedOverlap(isAllowed: Bool) {
        var (link, now) = (store.link(self.link) { $0 }, cluster.clock.now)
        let life = holder.service.holder.state.withLock { $0.life }
        let answer = CopyAnswer(state: .holding, takesPacked: isAllowed, life: life)
        _ = link.take(answer, to: .blank, sentAt: now, patience: .seconds(5), now: now)
        link.urgent = [.init(id: Self.id, ready: CopyOperation(kind: .put, id: Self.id, isPacked: true))]
        link.window = CallWindow(round: 1, conditions: store.conditions)
        let batch = link.takeBatch(laterAtMost: 1, now: now)
        #expect((batch != nil) == isAllowed)
    }

    @Test(
        "a request that arrives after a later one changes nothing",
        arguments: [CopyCall.write, CopyCall.open])
    func lateRequest(call: String) async throws {
        var late = store.link(link) { $0.request(owner.takeOverTerms, now: cluster.clock.now) }
        (late.life, late.round) = (store.life, store.newRound())
        late.operations = [CopyOperation(kind: .drop, id: Self.id).octets[...]]
        _ = try await accept()
        await work(owner)
        let answer = try? await cluster[0].call(
            call, on: holder.id, late.octets, timeout: .seconds(1))
        #expect(answer == nil && holder.service.hasCopy(of: Self.id))
    }

    @Test(
        "calls do not overlap with a holder of 0.3.0, or after an answer with a change",
        arguments: [
            CopyAnswer(state: .takenOver, term: 7), CopyAnswer(state: .closed),
            CopyAnswer(state: .holding, life: 2),
            CopyAnswer(state: .holding, parkedFor: .seconds(60), life: 1),
            CopyAnswer(state: .holding, wantsEnd: true, life: 1),
        ])
    func singleCalls(change: CopyAnswer) {
        var (term, usual) = (OwnerTerm.open(), CopyAnswer(state: .holding, life: 1))
        #expect(!term.allowsOverlap(at: second(0)))
        term.answer(0, usual)
        term.at(0, .pageDone(next: nil))
        #expect(term.allowsOverlap(at: second(0)))
        for answer in [change, usual] {
            term.at(1, .answeredInWindow(answer, sentAt: second(1), patience: .seconds(5), isLast: true))
        }
        #expect(!term.allowsOverlap(at: second(1)) && term.hasWork && term.rightUntil <= second(5))
    }
}
