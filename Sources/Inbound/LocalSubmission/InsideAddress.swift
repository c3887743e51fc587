package import MailValues

/// Where programs of this machine hand in their mail: the node writes it into its runtime directory at each start and
/// reload, readable for everybody, and `chappe-sendmail` reads it.
package struct InsideAddress: Sendable, Equatable, CustomStringConvertible {
    /// The node's runtime directory, as the service unit makes it.
    package static let folder = "/run/chappe"
    package static let fileName = "inside"
    /// What the file holds where no listener takes mail of this machine.
    package static let absent = "none"

    package var address: IPAddress
    package var port: UInt16

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    package struct Missing: Error, Sendable, Equatable, CustomStringConvertible {
        package let message: String
        package var description: String { message }
    }

    /// The address in the file at `path`. There is no other place to try: while the node is stopped, any user of this
    /// machine could listen there and take the mail.
    ///
    /// - Parameter text: what the file holds; nil: it cannot be read.
    package init(published text: String?, path: String) throws(Missing) {
        guard let text else {
            throw Missing(
                message:
                    "the node is not running: it writes its address to \(path), which cannot be read; look at: systemctl status chappe"
            )
        }
        guard !text.hasPrefix(Self.absent) else {
            throw Missing(
                message:
                    "the node accepts no mail from this machine: its configuration has no listener of the kind `inside` without TLS and PROXY headers"
            )
        }
        guard let address = InsideAddress(text) else {
            throw Missing(message: "\(path) holds no address; run: systemctl restart chappe")
        }
        self = address
    }

    package var description: String { address.isV4 ? "\(address):\(port)" : "[\(address)]:\(port)" }

    /// The text of the file; nil: it holds no address.
    package init?(_ text: String) {
        let line = text.prefix { $0 != "\n" }
        guard let colon = line.lastIndex(of: ":"), let port = UInt16(line[line.index(after: colon)...]),
            port > 0
        else { return nil }
        var host = line[..<colon]
        if host.first == "[" && host.last == "]" { host = host.dropFirst().dropLast() }
        guard let address = IPAddress(host) else { return nil }
        self.init(address: address, port: port)
    }
}
