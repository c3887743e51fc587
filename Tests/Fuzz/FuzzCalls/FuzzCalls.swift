import Membership

/// Any octets as a call between members or a message on a detour: refused, or the same after it is written and read again.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    if let message = DetourMessage(decoding: octets) {
        precondition(
            DetourMessage(decoding: message.encoded) == message, "a message changes when it is written again")
    }
    guard let frame = CallFrame(octets: octets) else { return 0 }
    precondition(CallFrame(octets: frame.octets) == frame, "a frame changes when it is written again")
    return 0
}
