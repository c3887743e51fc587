import FilterValues
import VirusProtocols

/// The requests on one connection, in the protocol of its address. All methods block.
struct ScannerSession: Sendable {
    private let address: ScannerAddress
    private let connection: ScannerConnection
    private var scanCount = 0
    private var endedCleanly = false

    init(_ address: ScannerAddress, _ cancellation: Cancellation) throws {
        self.address = address
        connection = try .open(address, cancellation)
    }

    var isReusable: Bool { endedCleanly && connection.isQuiet }

    func info(_ cancellation: Cancellation) throws -> ScannerInfo {
        guard address.isICAP else { return try send(.version, cancellation).info() }
        var response = ICAPResponse()
        try connection.exchange(ICAPRequest.options(address), cancellation) { try response.receive($0) }
        return try response.info()
    }

    func send(_ command: ClamdCommand, _ cancellation: Cancellation) throws -> ClamdReply {
        var reply = ClamdReply()
        try connection.exchange(command.octets, cancellation) { try reply.receive($0) }
        return reply
    }

    mutating func scan(
        _ message: MessageStream, info: ScannerInfo, _ cancellation: Cancellation
    ) throws -> [ScanReport] {
        var message = message
        scanCount += 1
        let reports =
            try address.isICAP
            ? scanWithICAP(&message, method: info.icapMethod, cancellation)
            : scanWithClamd(&message, cancellation)
        // After a match or an error, clamd may send a second reply.
        if !reports.isEmpty { endedCleanly = false }
        return reports
    }

    private mutating func scanWithClamd(
        _ message: inout MessageStream, _ cancellation: Cancellation
    ) throws -> [ScanReport] {
        let head = (scanCount == 1 ? ClamdCommand.session.octets : []) + ClamdCommand.scan.octets
        var reply = ClamdReply(number: scanCount)
        endedCleanly = try connection.exchange(
            head, body: { try message.next().map(ClamdCommand.chunk) }, cancellation,
            receive: { try reply.receive($0) })
        return try reply.reports()
    }

    private mutating func scanWithICAP(
        _ message: inout MessageStream, method: ICAPRequest.Method, _ cancellation: Cancellation
    ) throws -> [ScanReport] {
        let head = ICAPRequest.scan(
            address, method: method, name: String(UInt64.random(in: 0 ... .max), radix: 36),
            isMessage: message.isMessage)
        var response = ICAPResponse()
        do {
            let isSent = try connection.exchange(
                head, body: { try message.next().map(ICAPRequest.chunk) }, cancellation,
                receive: { try response.receive($0) })
            endedCleanly = isSent && !response.closesConnection
        } catch  where !response.namedReports.isEmpty {
            // A broken error page does not make the virus go away.
            return response.reportsOfName(sentOctets: message.sentOctets)
        }
        return try response.reports(sentOctets: message.sentOctets)
    }
}

/// The pieces of a message or file up to a size limit, followed by one empty piece.
struct MessageStream: Sendable {
    /// Scanners recognise mail by its first line. Without this, a sender could choose a first header that keeps them
    /// from decoding the attachments.
    static let firstLine = Array("Received: by mail.invalid\r\n".utf8)

    private let octets: MessageOctets
    private let limitOctets: Int
    let isMessage: Bool
    private var index: Int
    private var hasEnded = false
    private(set) var sentOctets = 0
    private var isTruncated = false

    init(_ octets: MessageOctets, limitOctets: Int, isMessage: Bool) {
        self.octets = octets
        self.limitOctets = limitOctets
        self.isMessage = isMessage
        index = isMessage ? -1 : 0
    }

    mutating func next() throws -> ArraySlice<UInt8>? {
        while index < octets.pieceCount, !isTruncated {
            guard let whole = index < 0 ? Self.firstLine : octets.piece(index) else {
                throw ScannerFailure("the node cannot read the message from its store")
            }
            let piece = whole.prefix(limitOctets - sentOctets)
            index += 1
            sentOctets += piece.count
            isTruncated = piece.count < whole.count
            if !piece.isEmpty { return piece }
        }
        defer { hasEnded = true }
        return hasEnded ? nil : []
    }
}
