import VirusProtocols

/// Whatever a scanner replies, the names that reach headers and logs are short and printable.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = ArraySlice(UnsafeBufferPointer(start: data, count: count))
    var (clamd, icap) = (ClamdReply(), ICAPResponse())
    _ = try? clamd.receive(octets)
    _ = try? icap.receive(octets[..<(count / 2)]) || icap.receive(octets[(count / 2)...])
    _ = try? clamd.info().isClamAV(olderThan: "1.4")
    _ = try? icap.info()
    _ = ScannerAddress(String(decoding: octets, as: UTF8.self))
    let reports = [try? clamd.reports(), try? icap.reports(sentOctets: 5)].flatMap { $0 ?? [] }
    for case .match(let signature) in reports {
        precondition(signature.name.utf8.count <= Signature.octetsLongest, "a name is short")
        precondition(signature.name.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F }, "a name is printable")
        _ = signature.classified()
    }
    return 0
}
