package import SMTPProtocol

/// An open session with a next hop, on a socket.
///
/// Its callers may run anywhere. They run cheapest on the connection's own event loop
/// (`EventLoopLane`): then nothing between a reply and the next command crosses a thread.
package final class SMTPClientConnection: ClientConnection {
    package let target: DialTarget
    package let capabilities: PeerCapabilities
    package let tls: TLSFacts?
    let handler: ClientHandler
    private let readAheadOctets: Int

    init(_ handler: ClientHandler, capabilities: PeerCapabilities, tls: TLSFacts?) {
        self.handler = handler
        self.capabilities = capabilities
        self.tls = tls
        target = handler.target
        readAheadOctets = handler.settings.readAheadOctets
    }

    deinit { handler.lane.runLater { [handler] in handler.abort() } }

    package var isUsable: Bool { handler.isUsable }
    package var remainsAtHost: Duration { handler.remainsAtHost }

    package func send(
        _ transaction: OutboundTransaction, content: any ContentSource
    ) async -> TransactionOutcome {
        var first = content.whole.flatMap {
            Self.size(of: $0) < readAheadOctets ? (pieces: $0, isLast: true) : nil
        }
        if first == nil { first = await read(content) }
        guard let first else {
            let lost = TransactionOutcome.RecipientOutcome.lost(
                detail: "our own content could not be read", afterDot: false)
            return TransactionOutcome(
                recipients: Array(repeating: lost, count: transaction.recipients.count),
                connectionUsable: isUsable)
        }
        var event = ClientEvent.begin(transaction, content: first.pieces, isWhole: first.isLast)
        while true {
            switch await exchange(event, of: content) {
            case .finished(let outcome): return outcome
            case .needContent:
                if let next = await read(content) {
                    event = .content(next.pieces, isLast: next.isLast)
                } else {
                    event = .contentFailed
                }
            }
        }
    }

    package func quit() async {
        await withCheckedContinuation { continuation in
            onLoop { $0.quit(continuation) }
        }
    }

    package func abort() {
        handler.markUnusable()
        onLoop { $0.abort() }
    }

    /// Pieces up to the read-ahead, and whether they are the last; nil: we cannot read our own message.
    private func read(_ content: any ContentSource) async -> (pieces: [[UInt8]], isLast: Bool)? {
        do {
            var pieces = try await content.next()
            if pieces.isEmpty { return (pieces, true) }
            var count = Self.size(of: pieces)
            while count < readAheadOctets {
                let more = try await content.next()
                if more.isEmpty { return (pieces, true) }
                count += Self.size(of: more)
                pieces.append(contentsOf: more)
            }
            return (pieces, false)
        } catch {
            return nil
        }
    }

    private static func size(of pieces: [[UInt8]]) -> Int { pieces.reduce(0) { $0 + $1.count } }

    private func exchange(_ event: ClientEvent, of content: any ContentSource) async -> ClientStep {
        await withUnsafeContinuation { continuation in
            // Not `onLoop`, whose closure would need an allocation for each message.
            guard !handler.lane.isCurrent else { return handler.exchange(event, of: content, continuation) }
            handler.lane.runLater { [handler] in handler.exchange(event, of: content, continuation) }
        }
    }

    private func onLoop(_ body: @escaping @Sendable (ClientHandler) -> Void) {
        guard !handler.lane.isCurrent else { return body(handler) }
        handler.lane.runLater { [handler] in body(handler) }
    }
}
