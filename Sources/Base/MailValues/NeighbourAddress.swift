/// Where a program that the node asks listens, such as a milter or a virus scanner.
package enum NeighbourAddress: Sendable, Hashable, CustomStringConvertible {
    case unix(path: String)
    case tcp(host: String, port: UInt16)

    /// `sockaddr_un` has room for this and a NUL.
    package static let pathOctetsLongest = 107

    /// Reads `/path` and `host:port`, also as Postfix (`unix:/path`, `inet:host:port`) and Sendmail (`local:/path`,
    /// `inet:port@host`) write them.
    package init?(_ written: String) {
        var text = written[...]
        for prefix in ["unix:", "local:", "inet:", "inet6:"] where text.hasPrefix(prefix) {
            text = text.dropFirst(prefix.count)
        }
        if text.first == "/" {
            guard text.utf8.count <= Self.pathOctetsLongest, text.utf8.allSatisfy({ $0 >= 0x20 }) else {
                return nil
            }
            self = .unix(path: String(text))
            return
        }
        guard let mark = text.firstIndex(of: "@") ?? text.lastIndex(of: ":") else { return nil }
        var (host, number) = (text[..<mark], text[mark...].dropFirst())
        if text[mark] == "@" { swap(&host, &number) }
        let isBracketed = host.first == "[" && host.last == "]"
        if isBracketed { host = host.dropFirst().dropLast() }
        let isName =
            !host.isEmpty
            && host.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
        guard let port = UInt16(number), port > 0, isBracketed ? IPAddress(host) != nil : isName else {
            return nil
        }
        self = .tcp(host: String(host), port: port)
    }

    package var description: String {
        switch self {
        case .unix(let path): path
        case .tcp(let host, let port): host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        }
    }
}

/// Why a conversation with a neighbour cannot go on.
package struct NeighbourFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package let description: String
    package let isTimeout: Bool

    package init(_ description: String, isTimeout: Bool = false) {
        (self.description, self.isTimeout) = (description, isTimeout)
    }
}
