import Bounces
import SenderPolicy

/// Any file of senders: refused, or each sender is the same after it is written and read again.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    try? ListedSender.refuseOtherActions(in: octets, than: .allow)
    for sender in (try? SenderFile(octets))?.addresses ?? [] {
        precondition(
            AddressScope(sender.scope.description) == sender.scope,
            "a sender changes when it is written again")
    }
    return 0
}
