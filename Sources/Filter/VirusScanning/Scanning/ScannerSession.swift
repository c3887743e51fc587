import FilterValues
import MailValues
import PeerSockets
import Synchronization
import VirusProtocols

/// The requests on one connection, in the protocol of its address.
struct ScannerSession: Sendable {
    private static let connectTimeout = Duration.seconds(5)

    private let address: ScannerAddress
    private let socket: PeerSocket
    private var scanCount = 0
    private var sentOctets = 0
    private var endedCleanly = false

    init(_ address: ScannerAddress) async throws {
        self.address = address
        do { socket = try await .connect(to: address.socket, timeout: Self.connectTimeout) } catch {
            throw error.isTimeout ? .timedOut : ScannerFailure(error.description, kind: .unreachable)
        }
    }

    var isReusable: Bool { endedCleanly && socket.isQuiet }

    func info() async throws -> ScannerInfo {
        guard address.isICAP else { return try await send(.version).info() }
        var response = ICAPResponse()
        try? await socket.write(ICAPRequest.options(address))
        try await read { try response.receive($0) }
        return try response.info()
    }

    func send(_ command: ClamdCommand) async throws -> ClamdReply {
        var reply = ClamdReply()
        try? await socket.write(command.octets)
        try await read { try reply.receive($0) }
        return reply
    }

    mutating func scan(_ message: MessageStream, info: ScannerInfo) async throws -> [ScanReport] {
        scanCount += 1
        endedCleanly = false
        let reports = try await withTaskCancellationHandler {
            try await address.isICAP ? scanWithICAP(message, method: info.icapMethod) : scanWithClamd(message)
        } onCancel: { [socket] in
            socket.close()
        }
        // After a match or an error, clamd may send a second reply.
        if !reports.isEmpty { endedCleanly = false }
        return reports
    }

    private mutating func scanWithClamd(_ message: MessageStream) async throws -> [ScanReport] {
        let head = (scanCount == 1 ? ClamdCommand.session.octets : []) + ClamdCommand.scan.octets
        var reply = ClamdReply(number: scanCount)
        try await exchange(head, message, chunk: ClamdCommand.chunk) { try reply.receive($0) }
        return try reply.reports()
    }

    private mutating func scanWithICAP(
        _ message: MessageStream, method: ICAPRequest.Method
    ) async throws -> [ScanReport] {
        let head = ICAPRequest.scan(
            address, method: method, name: String(UInt64.random(in: 0 ... .max), radix: 36),
            isMessage: message.isMessage)
        var response = ICAPResponse()
        do {
            try await exchange(head, message, chunk: ICAPRequest.chunk) { try response.receive($0) }
            if response.closesConnection { endedCleanly = false }
        } catch  where !response.namedReports.isEmpty {
            // A broken error page does not make the virus go away.
            return response.reportsOfName(sentOctets: sentOctets)
        }
        return try response.reports(sentOctets: sentOctets)
    }

    /// Reads while it sends, because a scanner may answer early or return the message as it arrives.
    private mutating func exchange(
        _ head: [UInt8], _ message: MessageStream, chunk: @escaping @Sendable (ArraySlice<UInt8>) -> [UInt8],
        receive: (ArraySlice<UInt8>) throws -> Bool
    ) async throws {
        let (socket, stream) = (socket, SharedStream(message))
        async let sending: Void = stream.send(after: head, chunk: chunk, to: socket)
        var failure: (any Error)?
        do { try await read(until: receive) } catch { failure = error }
        (sentOctets, endedCleanly) = stream.message.withLock {
            ($0.sentOctets, $0.hasEnded && failure == nil)
        }
        if !endedCleanly { socket.close() }
        try await sending
        if let failure { throw failure }
    }

    /// It also follows a failed write, because the scanner may have sent the reason.
    private func read(until isComplete: (ArraySlice<UInt8>) throws -> Bool) async throws {
        while let octets = await socket.read() { if try isComplete(octets[...]) { return } }
        try Task.checkCancellation()
        throw ScannerFailure("the scanner closed the connection", kind: .closed)
    }
}

/// Lets the reading task see how much of a message the sending task has taken.
private final class SharedStream: Sendable {
    let message: Mutex<MessageStream>

    init(_ message: MessageStream) { self.message = Mutex(message) }

    /// Throws only if the message cannot be read.
    func send(after head: [UInt8], chunk: (ArraySlice<UInt8>) -> [UInt8], to socket: PeerSocket) async throws
    {
        var next: [UInt8]? = head
        while let octets = next, (try? await socket.write(octets)) != nil {
            do { next = try message.withLock { try $0.next() }.map(chunk) } catch {
                socket.close()
                throw error
            }
        }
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
    private(set) var hasEnded = false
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
