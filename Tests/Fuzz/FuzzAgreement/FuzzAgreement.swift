@testable import Agreement

/// Any octets as each value of the agreement: refused, or the same after it is written and read again.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    func check<Value: FieldCoded & Equatable>(_ type: Value.Type) {
        guard let value = Value(octets: octets), !value.octets.isEmpty else { return }
        precondition(Value(octets: value.octets) == value, "a value changes when it is written again")
    }
    check(VoterRequest.self)
    check(VoterAnswer.self)
    check(VoterRecord.self)
    check(RegisterTable.self)
    check(TermVerdict.self)
    check(Holding.self)
    var record = VoterRecord(octets: octets)
    if let table = RegisterTable(octets: octets) { _ = record?.handle(.store(table)) }
    return 0
}
