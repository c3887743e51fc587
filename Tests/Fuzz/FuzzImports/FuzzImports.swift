import ConfigurationImport

/// Reads the input as the files of each other server. No text of the input may break a line of the result.
///
/// For Postfix, form feeds divide it into main.cf, master.cf and the table that every path leads to. For rspamd,
/// the first part is read as the file of each module, and the last part as every map.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let whole = SourceFile(path: "/input", octets: octets)
    let parts = octets.split(separator: 0x0C, maxSplits: 2, omittingEmptySubsequences: false).map {
        SourceFile(path: "/input", octets: Array($0))
    }
    let machine = PostfixMachine(
        name: "machine.example.org", read: { _ in parts[parts.count - 1] }, adoptCertificate: { $0 },
        storePassword: { name, _ in name })
    let modules = ["actions", "groups", "multimap", "rbl", "settings", "whitelist"].map {
        "/local.d/\($0).conf"
    }
    let rspamd = try? RspamdImport.result(of: modules) { path in
        SourceFile(path: path, octets: parts[modules.contains(path) ? 0 : parts.count - 1].octets)
    }
    let results = [
        try? PostfixImport.result(of: parts[0], master: parts.count == 3 ? parts[1] : nil, on: machine),
        try? KumoImport.result(of: [whole]), try? PowerMTAImport.result(of: [whole]),
        rspamd, try? SpamAssassinImport.result(of: [whole]), try? PMGImport.result(of: [whole]),
    ]
    for result in results.compactMap({ $0 }) {
        precondition(
            result.yaml.utf8.allSatisfy { $0 == 0x0A || (0x20..<0x7F).contains($0) }, "the YAML is printable")
        precondition(result.items.allSatisfy { !$0.reason.isEmpty }, "each item has a reason")
        precondition(
            result.commands.allSatisfy { $0.utf8.allSatisfy { (0x20..<0x7F).contains($0) } },
            "a command is one line")
    }
    return 0
}
