import MailValues
import QueueEngine
import Testing

@testable import QueueCopies

@Suite("Frames and records of the copies")
struct CopyFrameTests {
    private let node = NodeID.numbered(7)
    private let id = QueueID(high: 1, low: 2)
    private let terms = TakeOverTerms(patience: .seconds(5), usesEtcd: true)
    private let termsOctets: [UInt8] = [0x70, 0x88, 0x27, 0x78, 1]

    private func expect<Frame: CopyFrame>(_ frame: Frame, is parts: [UInt8]...) {
        let octets = Array(parts.joined())
        #expect(frame.octets == octets && Frame(octets: octets) == frame)
        #expect(Frame(octets: octets + [0xF8, 1, 9]) == frame, "an unknown field is skipped")
        for end in octets.indices { #expect(Frame(slice: octets[..<end]) != frame) }
    }

    @Test("calls have the octets of version 0.3.0")
    func calls() {
        expect(
            CopyOperation(kind: .piece, id: id, envelope: [3], receiver: node, content: [5], number: 6),
            is: [8, 5, 0x12, 16], id.octets, [0x1A, 1, 3, 0x22, 32], node.octets, [0x2A, 1, 5, 0x30, 6])
        expect(
            CopyRequest(
                term: 1, terms: terms, endedTerm: 2, restore: 13, operations: [[4], []], part: [5],
                partOffset: 6,
                partsOctets: 7, cursor: [8]),
            is: [8, 1, 0x10, 2, 0x22, 1, 4, 0x22, 0, 0x2A, 1, 5, 0x30, 6, 0x38, 7, 0x42, 1, 8, 0x68, 13],
            termsOctets)
        expect(CopyRequest(term: 1, surrenders: true), is: [8, 1, 0x18, 1])
        expect(CopyRequest(term: 1, reliesOnPark: true), is: [8, 1, 0x48, 1])
        expect(CopyRequest(term: 1, voids: true), is: [8, 1, 0x50, 1])
        expect(CopyRequest(term: 1, isCurrent: true), is: [8, 1, 0x58, 1])
        expect(
            CopyAnswer(state: .takenOver, term: 3, zone: "a", ids: [id], digests: [5]),
            is: [8, 2, 0x10, 3, 0x1A, 1, 0x61, 0x22, 16], id.octets, [0x2A, 8, 0, 0, 0, 0, 0, 0, 0, 5])
        expect(
            CopyAnswer(state: .holding, parkedFor: .milliseconds(6), isBehind: true),
            is: [8, 1, 0x30, 6, 0x38, 1])
        expect(CopyAnswer(state: .closed, wantsEnd: true), is: [8, 3, 0x40, 1])
        expect(HistoryBatch(lines: [[1]], mayBeKnown: true), is: [0x0A, 1, 1, 0x10, 1])
    }

    @Test("a packed put has a kind that version 0.3.0 refuses")
    func packed() {
        let put = CopyOperation(kind: .put, id: id, content: [7, 10, 10, 10, 9], isPacked: true)
        expect(put, is: [8, 6, 0x12, 16], id.octets, [0x2A, 5], put.content)
        #expect(put.contentParts.plain == [7, 10, 10] && put.contentParts.packed == [10, 9])
        expect(CopyAnswer(state: .holding, takesPacked: true), is: [8, 1, 0x78, 1])
    }

    @Test("records have the octets of version 0.3.0")
    func records() {
        expect(
            LinkRecord(term: 9, endedTerm: 2, restore: 3, isVoiding: true),
            is: [8, 9, 0x10, 2, 0x18, 3, 0x20, 1])
        expect(
            HolderName(holder: node, term: 2, isSure: true), is: [0x0A, 32], node.octets, [0x10, 2, 0x18, 1])
        expect(
            PairRecord(term: 1, terms: terms, restore: 2, holder: node, isTakenOver: true),
            is: [8, 1, 0x10, 2, 0x18, 1, 0x2A, 32], node.octets, termsOctets)
        expect(PairRecord(term: 1, terms: TakeOverTerms(), restore: 0, wasBehind: true), is: [8, 1, 0x20, 1])
        expect(
            HeldCopy(place: .init(slot: id, chunkCount: 2), envelope: [3], receiver: node),
            is: [0x0A, 16], id.octets, [0x10, 2, 0x1A, 1, 3, 0x22, 32], node.octets)
        expect(ParkNote(time: .milliseconds(9)), is: [8, 9])
        #expect(HeldCopy(octets: [])?.isReceipt == true)
    }

    @Test("the fields of version 0.4.0 keep their numbers")
    func laterFields() {
        expect(
            CopyRequest(term: 1, withdraws: true, currentAt: 2, stops: true, callInterval: .milliseconds(3)),
            is: [8, 1, 0x60, 1, 0x80, 1, 2, 0x88, 1, 1, 0x98, 1, 3])
        expect(CopyRequest(term: 1, hasObserver: true), is: [8, 1, 0x90, 1, 1])
        expect(
            PairRecord(
                term: 0, terms: TakeOverTerms(), restore: 0, ownerRestore: 6, evidence: .behind, currentAt: 8,
                hasObserver: true, parkedFor: .milliseconds(10), missed: MissedChanges(altered: [id])),
            is: [0x30, 6, 0x38, 2, 0x40, 8, 0x48, 1, 0x50, 10, 0x62, 16], id.octets)
        expect(PairRecord(term: 0, terms: TakeOverTerms(), restore: 0, ownerIdleUntil: 9), is: [0x80, 1, 9])
        let origin = UptimeOrigin(boot: "b", at: Timestamp(milliseconds: 9))
        expect(
            PairRecord(term: 0, terms: TakeOverTerms(), restore: 0, origin: origin),
            is: [0x8A, 1, 1, 0x62, 0x90, 1, 9])
        expect(
            Lapse(holder: node, term: 2, at: 3, missed: MissedChanges(finished: [id]), isPartial: true),
            is: [0x0A, 32], node.octets, [0x10, 2, 0x18, 3, 0x22, 16], id.octets, [0x30, 1])
        expect(SuccessorRequest(owner: node, ids: [id]), is: [0x0A, 32], node.octets, [0x12, 16], id.octets)
        expect(
            SuccessorAnswer(pending: [id], restore: 3, hasHolder: true, replacedTerm: 5),
            is: [0x12, 16], id.octets, [0x18, 3, 0x20, 1, 0x28, 5])
        expect(
            ReplacedTerm(term: 1, holder: node, restore: 3), is: [8, 1, 0x12, 32], node.octets, [0x18, 3])
    }

    @Test("a frame without a required field, or with an impossible value, is refused")
    func refusals() {
        #expect(CopyOperation(octets: [8, 1]) == nil)
        #expect(CopyOperation(octets: [8, 9, 0x12, 16] + id.octets) == nil)
        #expect(CopyOperation(octets: CopyOperation(kind: .put, id: QueueID(slot: 1, 1)).octets) == nil)
        #expect(CopyRequest(octets: []) == nil && CopyAnswer(octets: []) == nil)
        #expect(CopyRequest(octets: CopyRequest(term: CopyCall.termHighest + 1).octets) == nil)
        #expect(Lapse(octets: [0x0A, 1, 1]) == nil)
    }

    @Test("a huge count is cut, so that sums cannot overflow")
    func counts() {
        let request = CopyRequest(octets: CopyRequest(term: 1, partOffset: .max).octets)
        #expect(request?.partOffset == Int(FieldCoder.countHighest))
    }

    @Test("reading a request does not copy its operations")
    func sharing() throws {
        let octets = CopyRequest(term: 1, operations: [[1, 2, 3]]).octets
        let operation = try #require(CopyRequest(octets: octets)?.operations.first)
        let start = octets.withUnsafeBytes { Int(bitPattern: $0.baseAddress) }
        #expect(operation.withUnsafeBytes { Int(bitPattern: $0.baseAddress) } == start + 4)
    }
}

extension NodeID {
    static func numbered(_ number: UInt8) -> NodeID {
        NodeID(octets: repeatElement(number, count: sizeOctets))!
    }
}

/// The time of the machines' tests.
func second(_ count: Int) -> Timestamp { Timestamp(milliseconds: 1000 * Int64(count)) }
