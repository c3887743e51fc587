package import MailValues

/// Where a scanner listens, and which protocol it uses.
package struct ScannerAddress: Sendable, Hashable, CustomStringConvertible {
    package let description: String
    package let socket: NeighbourAddress
    package let isICAP: Bool
    /// The host and port as written.
    let authority: String

    /// Reads `/path` or `host[:port]` for clamd, and `icap://host[:port]/service` (RFC 3507 §4.2).
    package init?(_ text: String) {
        description = text
        isICAP = text.hasPrefix("icap://")
        authority = isICAP ? String(text.dropFirst(7).prefix { $0 != "/" }) : text
        if text.hasPrefix("/") {
            guard let unix = NeighbourAddress(text) else { return nil }
            socket = unix
        } else {
            guard text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }),
                let tcp = Self.tcp(authority[...], defaultPort: isICAP ? 1344 : 3310)
            else { return nil }
            socket = tcp
        }
    }

    private static func tcp(_ text: Substring, defaultPort: UInt16) -> NeighbourAddress? {
        var (host, port) = (text, defaultPort)
        if text.last != "]", let colon = text.lastIndex(of: ":") {
            guard let number = UInt16(text[colon...].dropFirst()), number > 0 else { return nil }
            (host, port) = (text[..<colon], number)
        }
        if host.first == "[", host.last == "]" {
            return IPAddress(host.dropFirst().dropLast()).map { .tcp(host: $0.description, port: port) }
        }
        let isName = host.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
        return isName && !host.isEmpty ? .tcp(host: String(host), port: port) : nil
    }
}
