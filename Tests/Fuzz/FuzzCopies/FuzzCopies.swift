import QueueCopies
import QueueEngine

/// Reads the input as each message between an owner and its holder.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    func check<Frame: CopyFrame>(_ type: Frame.Type) {
        if let frame = Frame(octets: octets) { precondition(Frame(octets: frame.octets) != nil) }
    }
    func checkEqual<Frame: CopyFrame>(_ type: Frame.Type) {
        if let frame = Frame(octets: octets) { precondition(Frame(octets: frame.octets) == frame) }
    }
    // Its zone is made printable at each reading.
    check(CopyAnswer.self)
    checkEqual(CopyRequest.self)
    checkEqual(CopyOperation.self)
    checkEqual(SuccessorRequest.self)
    checkEqual(MoveRequest.self)
    checkEqual(SuccessorAnswer.self)
    checkEqual(ReplacedTerm.self)
    checkEqual(Lapse.self)
    checkEqual(HistoryBatch.self)
    checkEqual(HistoryQuestion.self)
    checkEqual(HistoryAnswer.self)
    _ = LedgerLine(copied: octets)
    return 0
}
