/// The request line and the header fields of an HTTP request.
package struct HTTPHead: Sendable, Equatable {
    package var method = ""
    package var target = ""
    /// By lower-case name. The values of a repeated field are joined with commas.
    package var fields: [String: String] = [:]
    /// The client sends no further request on this connection.
    package var isLast = false
    /// RFC 9110 §10.1.1: the client waits for `HTTPReply.continueOctets` before it sends the body. An HTTP/1.0 client
    /// must not get them.
    package var expectsContinue = false

    /// RFC 9112 §3.2.2: the target may be a whole URL.
    package var path: Substring {
        let url = target.prefix { $0 != "?" }
        guard let scheme = ["http://", "https://"].first(where: url.lowercased().hasPrefix) else {
            return url
        }
        return url.dropFirst(scheme.count).drop { $0 != "/" }
    }
}

/// Reads HTTP/1.1 requests from the octets of one connection (RFC 9112). After an error it must not be used again.
package struct HTTPReader: Sendable {
    package static let headOctetsLongest = 16 * 1024
    private static let lineEnd: [UInt8] = [0x0D, 0x0A]

    private enum Place: Sendable {
        case head
        /// So many octets of the body, or of a chunk, are missing.
        case data(Int, isChunk: Bool)
        case chunkEnd, chunkSize, trailer, done
    }
    private let bodyOctetsMost: Int
    private var input: ArraySlice<UInt8> = []
    /// Octets at the start of `input` that have no line end. A line that arrives in small pieces is searched only once.
    private var searchedOctets = 0
    private var place = Place.head
    private var lines: [String] = []
    /// Octets of the head, or of the lines after the last chunk's data.
    private var lineOctets = 0
    private var partialBody: [UInt8] = []

    package init(bodyOctetsMost: Int) { self.bodyOctetsMost = bodyOctetsMost }

    /// No octet of the next request has arrived.
    package var isIdle: Bool { if case .head = place { input.isEmpty && lines.isEmpty } else { false } }

    package mutating func take(_ octets: [UInt8]) { input += octets }

    /// Nil while the head is incomplete. After a head, call `body` until it returns one.
    package mutating func head() throws(RequestError) -> HTTPHead? {
        while let line = try line() {
            guard line.isEmpty else {
                lines.append(line)
                continue
            }
            // RFC 9112 §2.2: empty lines may come before a request.
            guard !lines.isEmpty else { continue }
            let head = try Self.parse(exchange(&lines, with: []))
            (place, lineOctets) = (try start(of: head), 0)
            return head
        }
        return nil
    }

    /// Nil while the body is incomplete.
    package mutating func body() throws(RequestError) -> [UInt8]? {
        while true {  // ends: each round consumes input or returns
            switch place {
            case .head: return nil
            case .data(let count, let isChunk):
                let piece = input.prefix(count)
                partialBody += piece
                input = input.dropFirst(piece.count)
                place = .data(count - piece.count, isChunk: isChunk)
                guard piece.count == count else { return nil }
                (place, lineOctets) = (isChunk ? .chunkEnd : .done, 0)
            case .chunkEnd:
                guard let line = try line() else { return nil }
                guard line.isEmpty else { throw RequestError(400, "a chunk is longer than its size") }
                place = .chunkSize
            case .chunkSize:
                guard let line = try line() else { return nil }
                let count = try length(line.prefix { $0 != ";" }, radix: 16)
                place = count == 0 ? .trailer : .data(count, isChunk: true)
            case .trailer:
                guard let line = try line() else { return nil }
                if line.isEmpty { place = .done }
            case .done:
                (place, lineOctets) = (.head, 0)
                return exchange(&partialBody, with: [])
            }
        }
    }

    /// Only CRLF ends a line, so that a proxy before the node cannot see other requests than the node does.
    private mutating func line() throws(RequestError) -> String? {
        let room = Self.headOctetsLongest - lineOctets
        guard let end = input.prefix(room).dropFirst(searchedOctets).firstIndex(of: 0x0A) else {
            searchedOctets = input.count
            guard input.count >= room else { return nil }
            throw RequestError(431, "the HTTP header is longer than \(Self.headOctetsLongest) bytes")
        }
        let line = input[...end]
        guard line.suffix(2).elementsEqual(Self.lineEnd),
            line.dropLast(2).allSatisfy({ $0 >= 0x20 || $0 == 0x09 })
        else { throw RequestError(400, "an HTTP line has a control character, or does not end with CRLF") }
        (lineOctets, searchedOctets) = (lineOctets + line.count, 0)
        input = input[(end + 1)...]
        return String(decoding: line.dropLast(2), as: UTF8.self)
    }

    private static func parse(_ lines: [String]) throws(RequestError) -> HTTPHead {
        let words = lines[0].split(separator: " ")
        guard words.count == 3, ["HTTP/1.0", "HTTP/1.1"].contains(words[2]) else {
            throw RequestError(400, "this port expects HTTP/1.1")
        }
        var head = HTTPHead(method: String(words[0]), target: String(words[1]))
        for line in lines.dropFirst().map({ Array($0.utf8) }) {
            guard let colon = line.firstIndex(of: 0x3A), colon > 0, line[..<colon].allSatisfy({ $0 > 0x20 })
            else {
                throw RequestError(400, "an HTTP header field is not valid")
            }
            let name = String(decoding: line[..<colon], as: UTF8.self).lowercased()
            let value = String(decoding: line[(colon + 1)...].trimmed, as: UTF8.self)
            // In place, because a copy for each repeated field would take quadratic time.
            if head.fields[name]?.append(", " + value) == nil { head.fields[name] = value }
        }
        head.isLast =
            words[2] == "HTTP/1.0" || head.fields["connection"]?.lowercased().contains("close") == true
        head.expectsContinue = words[2] == "HTTP/1.1" && head.fields["expect"]?.lowercased() == "100-continue"
        return head
    }

    /// RFC 9112 §6.3
    private func start(of head: HTTPHead) throws(RequestError) -> Place {
        guard let encoding = head.fields["transfer-encoding"] else {
            return .data(try length((head.fields["content-length"] ?? "0")[...], radix: 10), isChunk: false)
        }
        guard encoding.lowercased() == "chunked", head.fields["content-length"] == nil else {
            throw RequestError(400, "send either Content-Length or `Transfer-Encoding: chunked`")
        }
        return .chunkSize
    }

    private func length(_ text: Substring, radix: Int) throws(RequestError) -> Int {
        guard text.first?.isHexDigit == true, let count = Int(text, radix: radix) else {
            throw RequestError(400, "the length of the body is not a number")
        }
        guard count <= bodyOctetsMost - partialBody.count else {
            throw RequestError(413, "the request is larger than \(bodyOctetsMost) bytes")
        }
        return count
    }
}

extension ArraySlice<UInt8> {
    /// Without white space at both ends.
    package var trimmed: Self {
        var rest = drop { $0 <= 0x20 }
        while let last = rest.last, last <= 0x20 { rest.removeLast() }
        return rest
    }
}
