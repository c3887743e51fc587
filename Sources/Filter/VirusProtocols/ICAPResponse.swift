/// One response of an ICAP server, read as it arrives. The body is counted and not stored.
package struct ICAPResponse {
    /// The ICAP header, the HTTP headers and the trailer together.
    static let headerOctetsLongest = 64 * 1024

    private enum State: Equatable {
        case statusLine, header
        case httpHeaders(octetsLeft: Int, hasBody: Bool)
        case chunkSize
        case chunk(octetsLeft: Int)
        case chunkEnd, trailer, complete
    }

    private var state = State.statusLine
    private var line: [UInt8] = []
    private var headerOctets = 0
    private(set) var statusLine = ""
    private(set) var status = 0
    private(set) var httpStatus: Int?
    private(set) var bodyOctets = 0
    /// ICAP and HTTP fields, since servers name malware in either. Names are in lower case.
    private(set) var fields: [(name: String, lines: [Substring])] = []

    package init() {}

    /// Returns true when the response is complete.
    package mutating func receive(_ input: ArraySlice<UInt8>) throws(ScannerFailure) -> Bool {
        var rest = input
        while state != .complete, let octet = rest.first {
            if case .chunk(let left) = state {
                let count = min(left, rest.count)
                rest = rest.dropFirst(count)
                bodyOctets += count
                state = count == left ? .chunkEnd : .chunk(octetsLeft: left - count)
                continue
            }
            rest = rest.dropFirst()
            line.append(octet)
            guard headerOctets + line.count <= Self.headerOctetsLongest else {
                throw ScannerFailure("the reply is too long")
            }
            guard octet == 0x0A else { continue }
            state = try read(String(decoding: line.prefix { $0 != 0x0D && $0 != 0x0A }, as: UTF8.self))
            line.removeAll(keepingCapacity: true)
        }
        return state == .complete
    }

    subscript(name: String) -> String? { fields.first { $0.name == name }?.lines.joined(separator: " ") }

    private mutating func read(_ text: String) throws(ScannerFailure) -> State {
        switch state {
        case .statusLine:
            guard let code = Self.status(text, of: "ICAP/") else { throw .unexpected(text) }
            (statusLine, status) = (text, code)
            return .header
        case .header where text.isEmpty: return try stateAfterHeader()
        case .trailer where text.isEmpty: return .complete
        case .header, .trailer:
            addField(text)
            return state
        case .httpHeaders(let left, let hasBody):
            httpStatus = httpStatus ?? Self.status(text, of: "HTTP/")
            addField(text)
            return Self.state(headerOctetsLeft: left - line.count, hasBody: hasBody)
        case .chunkSize:
            guard let size = UInt32(text.prefix { $0 != ";" }.trimmed, radix: 16) else { break }
            return size == 0 ? .trailer : .chunk(octetsLeft: Int(size))
        case .chunkEnd where text.isEmpty: return .chunkSize
        case .chunkEnd, .chunk, .complete: break
        }
        throw ScannerFailure("the reply has an invalid chunk")
    }

    /// RFC 3507 §4.4.1: the last entry is the body, and its offset is the size of the HTTP headers.
    private func stateAfterHeader() throws(ScannerFailure) -> State {
        if status == 100 { return .statusLine }
        guard status != 204, status < 300, let last = self["encapsulated"]?.split(separator: ",").last else {
            return .complete
        }
        let entry = last.split(separator: "=").map(\.trimmed)
        guard entry.count == 2, let offset = UInt32(entry[1]) else {
            throw .unexpected("Encapsulated: \(last)")
        }
        return Self.state(headerOctetsLeft: Int(offset), hasBody: entry[0].lowercased() != "null-body")
    }

    private mutating func addField(_ text: String) {
        headerOctets += line.count
        if text.first?.isWhitespace == true, !fields.isEmpty {
            fields[fields.count - 1].lines.append(text[...].trimmed)
        } else if let colon = text.firstIndex(of: ":") {
            fields.append((text[..<colon].lowercased(), [text[colon...].dropFirst().trimmed]))
        }
    }

    private static func state(headerOctetsLeft left: Int, hasBody: Bool) -> State {
        left > 0 ? .httpHeaders(octetsLeft: left, hasBody: hasBody) : hasBody ? .chunkSize : .complete
    }

    private static func status(_ line: String, of protocolName: String) -> Int? {
        line.hasPrefix(protocolName) ? line.split(separator: " ").dropFirst().first.flatMap { Int($0) } : nil
    }
}
