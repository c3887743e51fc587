import MailValues
import Testing

@testable import HandoverProtocol
@testable import QueueEngine

/// Each state meets each event: nothing traps, nothing is attempted that is not this node's, nothing offered without a mark.
@Suite("Both sides of a handover handle every event in every state") struct HandoverMachineTests {
    private static let me = LeavingWorld.node(0)
    private static let other = LeavingWorld.node(1)
    private static let third = LeavingWorld.node(2)
    private static let session = HandoverSession(epoch: 1, round: 1)
    private static let mine = HandoverFrame.Subject(leavingNode: me, receiver: other)
    private static let theirs = HandoverFrame.Subject(leavingNode: other, receiver: me)

    private static func id(_ number: UInt64) -> QueueID { QueueID(high: number, low: number) }

    private static func envelope(_ number: UInt64, chunks: UInt32 = 0) -> Envelope {
        var envelope = Envelope(
            id: id(number), acceptedAt: Timestamp(seconds: 1), reversePath: .null, recipients: [],
            sizeOctets: 1, origin: Envelope.Origin(listener: "mx"))
        envelope.chunkCount = chunks
        return envelope
    }

    private static func message(_ number: UInt64) -> LeavingNode.Message {
        LeavingNode.Message(id(number), due: Timestamp(seconds: 1), octets: 10)
    }

    private static func offer(_ count: UInt64, _ number: UInt64, chunks: UInt32 = 0) -> HandoverFrame {
        .offer(
            HandoverFrame.Offer(
                session: session, nonce: 9, count: count, id: id(number), epoch: 1,
                envelope: envelope(number, chunks: chunks), content: chunks == 0 ? [[1]] : []))
    }

    static let events: [HandoverMachine.Event] = [
        .leavingNode(.leave), .leavingNode(.stay), .leavingNode(.intakeStopped),
        .leavingNode(.queue([message(1), message(2)])),
        .leavingNode(.queueRead), .leavingNode(.queueEmptied), .leavingNode(.arrived(message(3))),
        .leavingNode(.epochWritten),
        .leavingNode(.writeFailed),
        .leavingNode(.leftWritten), .leavingNode(.unmarked([id(1), id(7)])),
        .leavingNode(.unmarkFailed([id(1), id(7)])),
        .member(other, .alive), .member(other, .silent), .member(other, .left), .member(other, .evicted),
        .member(third, .alive), .member(me, .alive), .tick,
        .frame(.opened(mine, session, nonce: 5, isAccepting: true, hasReceipts: true), from: other),
        .frame(.opened(mine, session, nonce: 5, isAccepting: false, hasReceipts: false), from: third),
        .frame(.found(mine, session, nonce: 5, number: 1, [.same]), from: other),
        .frame(.found(mine, session, nonce: 5, number: 1, [.receipts([])]), from: other),
        .frame(.answers(session, nonce: 5, [OfferAnswer(0, .taken), OfferAnswer(1, .full)]), from: other),
        .frame(.answers(session, nonce: 5, [OfferAnswer(0, .busy), OfferAnswer(1, .missed)]), from: other),
        .frame(.fetch(session, nonce: 5, count: 0, piece: 0), from: other),
        .frame(.ended(session, nonce: 5), from: other),
        .frame(.receiptBatchStored(.end(of: me), number: 1, part: 0), from: third),
        .receiver(.found(theirs, number: nil, [Receipt(id(8), epoch: 1)])),
        .receiver(.adopted(other, session, [OfferAnswer(0, .taken)])),
        .receiver(.adopted(other, session, [OfferAnswer(0, .full)])),
        .receiver(.chunkWritten(id(20), number: 0, isDone: true)),
        .receiver(.chunkWritten(id(20), number: 0, isDone: false)),
        .receiver(.transferStored(.end(of: other), number: 3, isDone: true)),
        .frame(.open(theirs, session, settled: 0), from: other),
        .frame(.open(theirs, session, settled: .max), from: third),
        .frame(.probe(theirs, session, nonce: 9, number: 1, [IDRange(id(0), id(99), .none)]), from: other),
        .frame(offer(0, 10), from: other), .frame(offer(2, 11), from: other),
        .frame(offer(3, 20, chunks: 2), from: other),
        .frame(
            .piece(
                HandoverFrame.Piece(session: session, nonce: 9, count: 3, id: id(20), number: 0, octets: [1])),
            from: other),
        .frame(
            .receiptBatch(
                HandoverFrame.ReceiptBatch(
                    subject: .end(of: other), number: 3, part: 0, isLast: true, receipts: [])),
            from: other),
    ]

    @Test("random walks through all events, the store answering or not", arguments: 0..<8)
    func walks(_ part: Int) {
        for seed in (part * 50)..<(part * 50 + 50) {
            var random = SeededRandom(UInt64(seed))
            var machine = HandoverMachine(me: Self.me, epoch: 0, nonce: 9)
            var marked: Set<QueueID> = [Self.id(7)]
            var now = Uptime.start
            let found = LeavingNode.FoundMark(Self.message(7), Envelope.Handover(Self.other, epoch: 1))
            var late: [HandoverMachine.Event] = [.leavingNode(.found([found]))]
            for _ in 0..<120 {
                now = now + .milliseconds(.random(in: 0...4_000, using: &random))
                var event = Self.events.randomElement(using: &random) ?? .tick
                if !late.isEmpty, random.chance(0.6) { event = late.removeFirst() }
                if case .leavingNode(.marked(_, let ids, _, _)) = event { marked.formUnion(ids) }
                var actions: [HandoverMachine.Action] = []
                machine.handle(event, now: now, &actions)
                for action in actions {
                    switch action {
                    case .leavingNode(.mark(let ids, let mark, _)):
                        late.append(
                            random.chance(0.8)
                                ? .leavingNode(.marked(mark.node, ids, busy: [], gone: []))
                                : .leavingNode(.markFailed(mark.node, ids)))
                    case .leavingNode(.unmark(let ids)): marked.subtract(ids)
                    case .send(.offer(let offer), _): #expect(marked.contains(offer.id), "seed \(seed)")
                    case .leavingNode(.left): #expect(machine.leavingNode.phase == .left)
                    case .leavingNode, .receiver, .send: break
                    }
                }
            }
        }
    }

    @Test("a receiver whose node leaves too takes nothing more, and answers for what it has")
    func closesAsReceiver() {
        var machine = HandoverMachine(me: Self.me, epoch: 0, nonce: 9)
        var actions: [HandoverMachine.Action] = []
        let steps: [HandoverMachine.Event] = [
            .receiver(.found(Self.theirs, number: nil, [Receipt(Self.id(10), epoch: 1)])),
            .leavingNode(.leave),
            .frame(.open(Self.theirs, Self.session, settled: 0), from: Self.other),
            .frame(Self.offer(0, 10), from: Self.other), .frame(Self.offer(1, 11), from: Self.other),
        ]
        for step in steps { machine.handle(step, now: .start, &actions) }
        let said = actions.compactMap { if case .send(let frame, _) = $0 { frame } else { nil } }
        #expect(
            said == [
                .opened(Self.theirs, Self.session, nonce: 9, isAccepting: false, hasReceipts: true),
                .answers(Self.session, nonce: 9, [OfferAnswer(0, .taken)]),
                .answers(Self.session, nonce: 9, [OfferAnswer(1, .closed)]),
            ])
    }

    @Test(
        "large messages beyond those being fetched wait their turn, and are refused when the receiver leaves")
    func fetchesInTurn() {
        var limits = HandoverLimits()
        limits.fetches = 2
        var machine = HandoverMachine(me: Self.me, epoch: 0, nonce: 9, limits: limits)
        var actions: [HandoverMachine.Action] = []
        func said(_ steps: [HandoverMachine.Event]) -> [HandoverMachine.Action] {
            actions = []
            for step in steps { machine.handle(step, now: .start, &actions) }
            return actions
        }
        func fetch(_ count: UInt64, piece: UInt32 = 0) -> HandoverMachine.Action {
            .send(.fetch(Self.session, nonce: 9, count: count, piece: piece), to: Self.other)
        }
        let offers = (0..<4).map {
            HandoverMachine.Event.frame(Self.offer($0, 20 + $0, chunks: 1), from: Self.other)
        }
        _ = said([.frame(.open(Self.theirs, Self.session, settled: 0), from: Self.other)])
        #expect(said(offers) == [fetch(0), fetch(1)])
        #expect(said([.tick]) == [])
        let piece = HandoverFrame.Piece(
            session: Self.session, nonce: 9, count: 0, id: Self.id(20), number: 0, octets: [1])
        #expect(
            said([.frame(.piece(piece), from: Self.other)])
                == [.receiver(.writeChunk(Self.id(20), number: 0, octets: [1]))])
        _ = said([.receiver(.chunkWritten(Self.id(20), number: 0, isDone: true))])
        // Being adopted it still has its place; once that is certain the next has it.
        #expect(
            said([.receiver(.adopted(Self.other, Self.session, [OfferAnswer(0, .taken)]))])
                == [
                    .send(.answers(Self.session, nonce: 9, [OfferAnswer(0, .taken)]), to: Self.other),
                    fetch(2),
                ])
        let refusals = (1...3).map { count in
            HandoverMachine.Action.send(
                .answers(Self.session, nonce: 9, [OfferAnswer(count, .closed)]), to: Self.other)
        }
        #expect(said([.leavingNode(.leave)]).filter { refusals.contains($0) } == refusals)
    }

    @Test("a dead receiver's messages are this node's again on the operator's word alone, and counted")
    func takesBack() {
        var leavingNode = LeavingNode(me: Self.me, epoch: 1)
        var actions: [LeavingNode.Action] = []
        let mark = Envelope.Handover(Self.other, epoch: 1)
        for event: LeavingNode.Event in [
            .found([LeavingNode.FoundMark(Self.message(1), mark)]), .epochWritten,
            .member(Self.other, .silent),
            .tick,
        ] {
            leavingNode.handle(event, now: Uptime(milliseconds: 3_600_000), &actions)
        }
        #expect(actions == [.writeEpoch(2)])
        actions = []
        leavingNode.handle(.member(Self.other, .evicted), now: Uptime(milliseconds: 3_600_000), &actions)
        #expect(actions == [.warnOfDuplicates(1, receiver: Self.other), .unmark([Self.id(1)])])
        #expect(leavingNode.counters.possibleDuplicates == 1)
    }
}
