import MailValues
import RoutingPolicy

/// Any file of aliases is read to its end, and what it says leads to readers in bounded time, never back to this host.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    guard let text = try? FileText(Array(UnsafeBufferPointer(start: data, count: count))) else { return 0 }
    let host = Domain("mx.example.com")
    let postmaster = Mailbox(localPart: "boss", domain: Domain("example.com"))
    let file = AliasFile(parsing: text)
    var settings = RelaySettings(hostname: host, postmaster: postmaster)
    settings.aliases = file.entries.map(\.alias)
    let table = AliasTable(settings)
    for alias in settings.aliases.prefix(100) {
        precondition(!alias.targets.isEmpty, "an alias without a target is none")
        _ = table.problems(of: alias)
        let readers = table.readers(of: alias.name, orOthers: true)
        precondition(Set(readers).count == readers.count, "who reads it gets one copy")
        precondition(readers.allSatisfy { $0.domain != host }, "nobody has a mailbox here")
        precondition(readers.count <= AliasTable.readerLimit, "an alias has a bound")
    }
    precondition(
        !table.readers(of: "root", orOthers: false).isEmpty || count > 1000, "somebody reads root's mail")
    for problem in file.problems { precondition(problem.line >= 1, "a problem has a line") }
    check(try? AddressMapFile(parsing: text))
    return 0
}

/// No table of `rewrite` loses a recipient.
private func check(_ file: AddressMapFile?) {
    guard let entries = file?.entries else { return }
    var rewriting = AddressRewriting()
    for entry in entries { rewriting.aliases.insert(entry.targets, for: entry.key) }
    for address in entries.prefix(100).compactMap(\.key.sample) {
        let count = rewriting.resolved(Resolution(address)).addresses.count
        precondition((1...AliasTable.readerLimit + 1).contains(count), "an alias has a target, and a bound")
    }
}
