import FileInspection
import FilterValues
import MessageAnalysis

/// Reads the input as a message and as an attachment. The view keeps its promises, and both stay within their limits.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let view = MessageView(MessageOctets(octets))
    precondition(
        (1...ViewLimits.partsMost).contains(view.parts.count) && view.links.count <= ViewLimits.linksMost)
    var texts = view.fields.map { Array($0.decoded) }
    texts += view.texts.flatMap { [$0.visible, $0.hidden, $0.source] }
    texts += view.links.flatMap { [$0.url, $0.shownText] }
    precondition(texts.allSatisfy { String(validating: $0, as: UTF8.self) != nil }, "all text is UTF-8")
    for host in view.links.compactMap(\.host) + view.to.compactMap(\.host) {
        _ = (host.decoded, host.registryDomain, host.topLevelDomain)
    }
    _ = (view.hops, view.date)
    precondition(
        view.fileDigests().count == view.parts.count { $0.isFile && $0.sizeOctets > 0 },
        "a second walk finds the same files")

    var checks = FileChecks(FileSettings())
    checks.examine(view)
    let entries = Unpacker(name: "file", content: octets).entries
    precondition(entries.count <= FileLimits.entriesMost)
    checks.examine(.success(entries), name: "file")
    return 0
}
