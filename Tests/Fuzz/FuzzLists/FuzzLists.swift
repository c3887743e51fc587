import BlockLists
import OpenRelays

/// List files, answer codes and other members' reports are refused or read, and a report prints as plain text.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let text = String(decoding: octets, as: UTF8.self)
    _ = AnswerCode(text)
    _ = (try? ListFile(octets))?.entry(for: ListSubject(text) ?? .domain("a.example"))
    guard let report = RelayReport(octets: octets) else { return 0 }
    let letter = RelayOverview.Relay(host: report.host, state: .blocked, reports: [report]).letter(
        contact: "")
    precondition(letter.joined().utf8.allSatisfy { (0x20..<0x7F).contains($0) }, "a report is printable")
    return 0
}
