extension Connection {
    /// Encrypts everything from here on. The handler limits how long the handshake may take.
    ///
    /// - Parameter session: nil if OpenSSL could not create it; the connection is then closed.
    func startTLS(_ session: TLSSession?) {
        guard isOpen else { return }
        guard let session else {
            return end(.tls(.handshakeFailed(detail: "no session: \(LibraryErrors.take())")))
        }
        tls = session
        if !session.isServer { advanceHandshake(session) }
    }

    /// OpenSSL consumes all of `octets` before this returns, unless the connection ends.
    func decrypt(_ octets: UnsafeRawBufferPointer, _ session: TLSSession) {
        session.withInput(octets) {
            if !session.isEstablished { advanceHandshake(session) }
            if session.isEstablished && session.hasInput { deliverPlaintext(session) }
        }
    }

    private func advanceHandshake(_ session: TLSSession) {
        switch session.handshake() {
        case .needsInput:
            write(session.takeOutbound())
        case .done:
            // The client does not wait for a TLS 1.3 session ticket, so it is sent with the first reply.
            if !session.owesOnlyTickets { write(session.takeOutbound()) }
            let early = session.takeEarlyOutput()
            if !early.isEmpty { send(early) }
            handler?.tlsEstablished(session.facts)
        case .closed:
            fail(session, .connectionLost)
        case .failed(let error):
            fail(session, error)
        }
    }

    private func deliverPlaintext(_ session: TLSSession) {
        while isOpen {
            let (plaintext, step) = session.decrypt(into: lane.plaintextBuffer)
            if case .failed = step { write(session.takeOutbound()) }
            if !plaintext.isEmpty { handler?.received(plaintext) }
            switch step {
            case .done: continue
            case .needsInput: return sendControlRecords(session)
            case .closed:
                if staysAfterInput() { return }
                close(after: [], .closedByPeer)
            case .failed(let error): fail(session, error)
            }
        }
    }

    /// The handler does not see these records, so it would not pause for a peer that provokes them and never reads.
    private func sendControlRecords(_ session: TLSSession) {
        let records = session.takeOutbound()
        session.controlOctets += records.count
        guard session.controlOctets <= TLSSession.controlOctetsLimit else {
            return end(.tls(.broken(detail: "the peer caused too many TLS alerts")))
        }
        write(records)
    }

    /// Sends OpenSSL's alert, and closes.
    private func fail(_ session: TLSSession, _ error: TLSError) {
        write(session.takeOutbound())
        end(.tls(error))
    }
}
