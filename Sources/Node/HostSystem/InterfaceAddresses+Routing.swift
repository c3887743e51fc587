import MailValues

extension InterfaceAddresses {
    /// The same addresses without netlink, from the kernel's routing tables; nil where /proc does not show them.
    static func routed(in folder: String = "/proc/self/net") -> [IPAddress]? {
        guard let tableV4 = try? TextFile.read(folder + "/fib_trie") else { return nil }
        // A system without IPv6 has no such file.
        let tableV6 = (try? TextFile.read(folder + "/if_inet6")) ?? []
        return localV4(in: String(decoding: tableV4, as: UTF8.self))
            + localV6(in: String(decoding: tableV6, as: UTF8.self))
    }

    /// `|-- 192.0.2.2` and below it `/32 host LOCAL`; each stands in the main table and in the local one.
    static func localV4(in table: String) -> [IPAddress] {
        var address: IPAddress?
        var found: Set<IPAddress> = []
        for line in table.split(separator: "\n") {
            let words = line.split(separator: " ")
            if words.first == "|--" {
                address = words.dropFirst().first.flatMap { IPAddress($0) }
            } else if words == ["/32", "host", "LOCAL"], let address {
                found.insert(address)
            }
        }
        return Array(found)
    }

    /// Each line begins with the address: 32 hexadecimal digits.
    static func localV6(in table: String) -> [IPAddress] {
        table.split(separator: "\n").compactMap { line in
            let digits = line.prefix { $0 != " " }
            guard digits.count == 32, let high = UInt64(digits.prefix(16), radix: 16),
                let low = UInt64(digits.dropFirst(16), radix: 16)
            else { return nil }
            return .v6(high: high, low: low)
        }
    }
}
