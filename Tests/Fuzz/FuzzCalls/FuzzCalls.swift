import Membership

/// Any octets as a call between members: refused, or the same after it is written and read again.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    guard let frame = CallFrame(octets: Array(UnsafeBufferPointer(start: data, count: count))) else {
        return 0
    }
    precondition(CallFrame(octets: frame.octets) == frame, "a frame changes when it is written again")
    return 0
}
