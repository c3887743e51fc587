import ClusterInterface
import Glibc
import MailValues
import Membership
import TestSupport
import Testing
import Threads

@testable import ClusterSharing

@Suite("Calls between members")
struct MemberCallsTests {
    private let one = SharingFixture().start(1)
    private let two = SharingFixture().start(2)

    init() {
        one.connect(to: two)
        two.connect(to: one)
        two.answer("greet") { request, caller in request + caller.name.utf8 }
    }

    /// The end of the answer, or the failure.
    private func call(
        _ name: String = "greet", size: Int = 0, timeout: Duration = .seconds(600)
    ) async -> String {
        do {
            let request = [UInt8](repeating: 0, count: size)
            let answer = try await one.call(name, on: two.ownMember.id, request, timeout: timeout)
            return String(decoding: answer.dropFirst(size), as: UTF8.self)
        } catch { return error.description }
    }

    @Test("a call is answered, or fails with the reason")
    func results() async throws {
        let longest = CallLimits.octetsLongest
        var results = await [
            call(size: longest - 2), call(size: longest), call(size: longest + 1), call("other"),
        ]
        one.connect(to: two, age: .seconds(1))
        results.append(await call(timeout: .milliseconds(20)))
        one.connect(to: two, isOlder: true)
        results.append(await call())
        let expected = [
            "n1", "answer is larger", "request is larger", "switched off", "20 ms", "older version",
        ]
        for (result, part) in zip(results, expected) { #expect(result.contains(part)) }
        #expect(
            try await two.call("greet", on: two.ownMember.id, [], timeout: .seconds(600)) == [0x6E, 0x32])
    }

    @Test("only a call that has used up its time fails as a timeout")
    func timeout() async {
        let unknown = await #expect(throws: CallFailure.self) {
            try await one.call("other", on: two.ownMember.id, [], timeout: .seconds(600))
        }
        one.connect(to: two, age: .seconds(1))
        let late = await #expect(throws: CallFailure.self) {
            try await one.call("greet", on: two.ownMember.id, [], timeout: .milliseconds(20))
        }
        #expect(unknown?.isTimeout == false && late?.isTimeout == true)
    }

    @Test("a witness is no member to the services, and its calls fail until they are allowed")
    func witness() async {
        var roster = two.currentRoster
        roster.votingOnly = exchange(&roster.others, with: [])
        roster.votingOnly[0].isWitness = true
        two.update(roster)
        #expect(two.members.count == 1 && two.voters.count == 2)
        #expect(await call() == CallFailure.witness.description)
        await #expect(throws: CallFailure.witness) {
            try await two.call("greet", on: one.ownMember.id, [], timeout: .seconds(600))
        }
        two.allowWitnesses(toCall: "greet")
        #expect(await call() == "n1")
    }

    @Test("both sides limit the calls in progress, and calls end when the member fails")
    func limit() async {
        let (started, inbox) = AsyncStream.makeStream(of: Void.self)
        let clock = ManualClock()
        two.answer("hang") { _, _ in
            inbox.yield()
            await clock.untilSomebodySleeps()
            return []
        }
        let calls = (1...MemberCalls.concurrentMost).map { _ in Task { await call("hang") } }
        for await _ in started.prefix(calls.count) {}
        #expect(await call(timeout: .milliseconds(20)) == CallFailure.busy.description)
        #expect(await call(CallLimits.urgentName) == CallFailure.unsupported.description)
        one.connect(to: two, isAlive: false)
        for call in calls { #expect(await call.value == CallFailure.unreachable.description) }
        one.connect(to: two)
        #expect(await call() == CallFailure.busy.description)
    }

    /// When `start` returns, the call has been sent or is waiting for a place.
    private struct Crowd {
        var calls = MemberCalls(roomWaitLongest: .seconds(600))
        let peer: MemberIdentity
        let sent = AsyncStream.makeStream(of: CallFrame.self)

        func start(_ name: String) -> Task<[UInt8], any Error> {
            Task.immediate {
                try await calls.call(name, on: peer.id, [], timeout: .seconds(1200)) {
                    sent.continuation.yield($0)
                    return true
                }
            }
        }

        func answer(_ request: CallFrame) {
            calls.receive(CallFrame(.answer, number: request.number, body: [1]), from: peer) { _ in }
        }
    }

    @Test("a call beyond the limit waits, and is sent when an earlier one ends")
    func waitsForPlace() async throws {
        let crowd = Crowd(peer: two.ownMember)
        let tasks = (0...MemberCalls.concurrentMost).map { _ in crowd.start("greet") }
        for await request in crowd.sent.stream.prefix(tasks.count) { crowd.answer(request) }
        for task in tasks { #expect(try await task.value == [1]) }
    }

    @Test("a call with a long timeout fails as busy when its wait for a place reaches the limit")
    func waitIsLimited() async {
        let crowd = Crowd(calls: MemberCalls(roomWaitLongest: .milliseconds(1)), peer: two.ownMember)
        let early = (1...MemberCalls.concurrentMost).map { _ in crowd.start("early") }
        await #expect(throws: CallFailure.busy) { try await crowd.start("late").value }
        for task in early { task.cancel() }
    }

    @Test("a call that waits for a place is not sent after its member has failed")
    func failsWhileWaiting() async {
        let crowd = Crowd(peer: two.ownMember)
        let tasks = (1...MemberCalls.concurrentMost).map { _ in crowd.start("early") } + [crowd.start("late")]
        crowd.calls.endCalls { _ in true }
        for task in tasks { await #expect(throws: CallFailure.unreachable) { try await task.value } }
        crowd.sent.continuation.finish()
        #expect(await crowd.sent.stream.allSatisfy { $0.name == "early" })
    }

    @Test(
        "only a short request to a quick handler runs on the thread that receives it",
        arguments: [true, false], [0, 1])
    func quickHandler(isQuick: Bool, excess: Int) async {
        let (places, inbox) = AsyncStream.makeStream(of: Bool.self)
        let receiver = WorkerThread(name: "receiver") {
            let own = pthread_self()
            Broadcast("note", cluster: two).receive(isQuick: isQuick) { _ in
                inbox.yield(pthread_self() == own)
            }
            let body = [UInt8](repeating: 0, count: MemberCalls.quickOctetsLongest + excess)
            var request = CallFrame(.request, number: 1, body: body)
            request.name = "note"
            two.receive(request.octets, from: one.ownMember.id, age: .zero)
        }
        #expect(await places.first { _ in true } == (isQuick && excess == 0))
        receiver.join()
    }

    @Test("members agree on the responsible one, which is never down or of an older version")
    func responsible() {
        func names(_ node: SharedCluster) -> [String] {
            (1...20).map { node.member(responsibleFor: "\($0)").name }
        }
        #expect(names(one) == names(two) && Set(names(one)).count == 2)
        one.connect(to: two, isOlder: true)
        two.connect(to: one, isAlive: false)
        #expect(!names(one).contains("n2") && !names(two).contains("n1"))
    }
}
