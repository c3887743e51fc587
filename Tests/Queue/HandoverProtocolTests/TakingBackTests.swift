import MailValues
import QueueEngine
import Testing

@testable import HandoverProtocol

@Suite("A pass whose receiver dies") struct TakingBackTests {
    private let ids = (1...3).map { QueueID(high: 1, low: $0) }
    private let mark = Envelope.Handover(LeavingWorld.node(1), epoch: 1)
    private var giver = LeavingNode(me: LeavingWorld.node(0), epoch: 0)

    @discardableResult
    private mutating func handle(_ events: LeavingNode.Event...) -> [LeavingNode.Action] {
        var actions: [LeavingNode.Action] = []
        for event in events { giver.handle(event, now: Uptime(milliseconds: 0), &actions) }
        return actions
    }

    /// Offers three messages.
    init() {
        let opened = HandoverFrame.opened(
            .init(leavingNode: giver.me, receiver: mark.node), HandoverSession(epoch: 1, round: 1), nonce: 5,
            isAccepting: true, hasReceipts: true)
        handle(
            .member(mark.node, .alive),
            .pass(ids.map { .init($0, due: Timestamp(seconds: 1), octets: 10) }, to: mark.node),
            .epochWritten,
            .frame(opened, from: mark.node), .marked(mark.node, ids, busy: [], gone: []))
    }

    @Test(
        "is taken back, except for what was claimed or taken over",
        arguments: [MemberAvailability.silent, .evicted])
    mutating func takesBack(status: MemberAvailability) {
        #expect(handle(.expectClaims(mark), .member(mark.node, status)).isEmpty)
        #expect(giver.strandedPasses == [.init(mark, ids: ids)])
        #expect(handle(.claimed([ids[0]], mark)) == [.remove([ids[0]])])
        #expect(
            handle(.located(.init(mark, ids: ids), takenOver: [ids[1]])) == [
                .remove([ids[1]]), .unmark([ids[2]]),
            ])
        #expect(handle(.claimed(ids, mark)).isEmpty)
        #expect(giver.isUnmarking(anyOf: ids, for: mark.node) && giver.strandedPasses.isEmpty)
    }

    @Test("ignores the claim of another epoch")
    mutating func otherEpoch() {
        #expect(handle(.expectClaims(mark), .claimed(ids, .init(mark.node, epoch: 2))).isEmpty)
    }

    @Test("waits for the eviction of a receiver that makes no claims")
    mutating func olderReceiver() {
        handle(.member(mark.node, .silent))
        #expect(giver.strandedPasses.isEmpty)
        #expect(handle(.member(mark.node, .evicted)).contains(.warnOfDuplicates(3, receiver: mark.node)))
    }
}
