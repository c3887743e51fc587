import AdminProtocol
import MailValues

/// Commands of clamd(8), in the form that ends with a NUL.
package enum ClamdCommand: String {
    /// Keeps the connection open for further commands. It has no reply.
    case session = "IDSESSION"
    case scan = "INSTREAM"
    case version = "VERSION"
    case reload = "RELOAD"

    package var octets: [UInt8] { Array("z\(rawValue)\0".utf8) }

    /// A piece of the message after `scan`. An empty one ends the message.
    package static func chunk(_ octets: ArraySlice<UInt8>) -> [UInt8] {
        withUnsafeBytes(of: UInt32(octets.count).bigEndian) { Array($0) } + octets
    }
}

/// One reply of clamd, read as it arrives.
package struct ClamdReply {
    static let octetsLongest = 4096

    private var octets: [UInt8] = []
    private let number: Int?

    /// - Parameter number: the position of the command in its session, from 1.
    package init(number: Int? = nil) { self.number = number }

    /// Returns true when the reply is complete.
    package mutating func receive(_ input: ArraySlice<UInt8>) throws(ScannerFailure) -> Bool {
        let line = input.prefix { $0 != 0 }
        octets += line
        guard octets.count <= Self.octetsLongest else { throw ScannerFailure("the reply is too long") }
        return line.count < input.count
    }

    private var text: String { String(decoding: octets, as: UTF8.self) }

    /// The reply to `scan`.
    package func reports() throws(ScannerFailure) -> [ScanReport] {
        if text.hasSuffix("size limit exceeded. ERROR") {
            return [.incomplete("the message is larger than StreamMaxLength in clamd.conf")]
        }
        let prefix = (number.map { "\($0): " } ?? "") + "stream: "
        guard text.hasPrefix(prefix) else { throw .unexpected(text) }
        let result = text.dropFirst(prefix.count)
        if result == "OK" { return [] }
        guard result.hasSuffix(" FOUND") else { throw .unexpected(text) }
        return [Signature(result.dropLast(" FOUND".count)).report]
    }

    /// The reply to `version`: `ClamAV 1.4.3/27781/Fri Oct  3 08:26:01 2025`.
    package func info() throws(ScannerFailure) -> ScannerInfo {
        // clamd.conf can disable the command.
        if text.hasPrefix("COMMAND UNAVAILABLE") { return ScannerInfo() }
        guard text.hasPrefix("ClamAV ") else { throw .unexpected(text) }
        let fields = text.printable(limit: 120).split(separator: "/").map(String.init)
        guard fields.count == 3 else { return ScannerInfo(product: fields[0]) }
        return ScannerInfo(product: fields[0], database: fields[1], databaseDate: Self.date(fields[2]))
    }

    package func confirmReload() throws(ScannerFailure) {
        guard text == "RELOADING" else { throw .unexpected(text) }
    }

    /// clamd prints its local time without a zone. Reading it as UTC is exact enough for an age in days.
    private static func date(_ text: String) -> Timestamp? {
        let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
        let words = text.split(separator: " ")
        guard words.count == 5, let month = months.firstIndex(of: words[1]) else { return nil }
        return Moment("\(words[4])-\("0\(month + 1)".suffix(2))-\("0\(words[2])".suffix(2))T\(words[3])Z")?
            .timestamp
    }
}
