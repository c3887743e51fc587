package import MailValues

/// A request of SpamAssassin's spamd protocol, as its `spamd/PROTOCOL` file describes it.
package struct SpamdRequest: Sendable, Equatable {
    package enum Method: String, Sendable {
        case check = "CHECK", symbols = "SYMBOLS", report = "REPORT", reportIfSpam = "REPORT_IFSPAM"
        case process = "PROCESS", headers = "HEADERS", ping = "PING", tell = "TELL", skip = "SKIP"
    }

    package static let headOctetsLongest = 8192

    package let method: Method
    /// By lower-case name.
    package let fields: [String: String]
    /// Where the message begins.
    package let headOctets: Int
    /// Nil if the message ends with the connection.
    package let length: Int?
    /// The client uses version 1.2 or older.
    private let isOld: Bool

    /// Nil while the head is incomplete.
    package init?(_ input: [UInt8]) throws(NeighbourFailure) {
        var (lines, rest) = ([String](), input.prefix(Self.headOctetsLongest))
        while lines.last != "" {
            guard let end = rest.firstIndex(of: 0x0A) else {
                guard input.count >= Self.headOctetsLongest else { return nil }
                throw NeighbourFailure("the header is longer than \(Self.headOctetsLongest) bytes")
            }
            lines.append(String(decoding: rest[..<end].prefix { $0 != 0x0D }, as: UTF8.self))
            rest = rest[(end + 1)...]
            // Some clients send no empty line after it.
            if lines[0].hasPrefix("PING ") { break }
        }
        let words = lines[0].split(separator: " ")
        guard words.count == 2, words[1].hasPrefix("SPAMC/1."),
            let method = Method(rawValue: String(words[0]))
        else {
            throw NeighbourFailure("this port expects spamd's protocol")
        }
        let pairs = lines.dropFirst().map { $0.split(separator: ":", maxSplits: 1) }.filter { $0.count == 2 }
        self.method = method
        isOld = (Int(words[1].dropFirst("SPAMC/1.".count)) ?? 0) < 3
        fields = Dictionary(
            pairs.map { ($0[0].lowercased(), $0[1].split(separator: " ").joined(separator: " ")) }
        ) { $1 }
        headOctets = rest.startIndex
        length = method == .ping || method == .skip ? 0 : fields["content-length"].map { Int($0) ?? -1 }
        guard length ?? 0 >= 0 else { throw NeighbourFailure("Content-length is not a number") }
    }

    package static let pong = Array("SPAMD/1.5 0 PONG\r\n".utf8)

    /// As in spamd, an old client gets only one of the two fields. Exim is one, and cannot parse a report with both.
    package func answer(isSpam: Bool, score: String, required: String, body: [UInt8]?) -> [UInt8] {
        let length = body.map { ["Content-length: \($0.count)"] } ?? []
        let verdict = ["Spam: \(isSpam ? "True" : "False") ; \(score) / \(required)"]
        let fields = !isOld ? length + verdict : method == .process || method == .headers ? length : verdict
        return Self.answer(fields: fields) + (body ?? [])
    }

    package static func answer(fields: [String]) -> [UInt8] {
        Array(((["SPAMD/1.1 0 EX_OK"] + fields).joined(separator: "\r\n") + "\r\n\r\n").utf8)
    }

    /// The codes are those of sysexits.h.
    package static func failure(_ code: Int, _ text: String) -> [UInt8] {
        Array("SPAMD/1.0 \(code) \(text)\r\n".utf8)
    }
}
