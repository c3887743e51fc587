internal import COpenSSL
internal import MailValues
internal import SMTPProtocol

/// One TLS session: `SSL` between two buffers. It belongs to one event loop.
final class TLSSession {
    enum Step {
        /// The handshake is finished, or octets were decrypted.
        case done
        /// Nothing more until the peer sends.
        case needsInput
        /// The peer said close_notify.
        case closed
        case failed(TLSError)
    }

    /// The most plaintext in one record (RFC 8446 §5.1).
    static let recordOctets = 16_384
    /// Alerts and tickets that one session may send on their own. Each refused renegotiation causes an alert.
    static let controlOctetsLimit = 65_536

    var controlOctets = 0
    private(set) var isEstablished = false
    private let raw: OpaquePointer
    private let wire = BufferBIO()
    /// Holds what the callbacks of `SSL_CTX` point to for as long as they may be called.
    private let context: AnyObject
    private let namesCount: Bool
    /// Whether `TLSFacts.exporter` is needed. Computing it takes about ten microseconds.
    private let bindsLogins: Bool
    private var earlyOutput: [UInt8] = []
    private var hasFailed = false

    /// - Parameters:
    ///   - context: an `SSL_CTX` that lives as long as `keeping`.
    ///   - namesCount: whether the names of a verified peer certificate go into the facts.
    private init?(raw context: OpaquePointer, keeping: AnyObject, namesCount: Bool, bindsLogins: Bool) {
        guard let raw = SSL_new(context) else { return nil }
        self.raw = raw
        self.context = keeping
        self.namesCount = namesCount
        self.bindsLogins = bindsLogins
        guard let bio = wire.makeBIO() else { return nil }
        SSL_set_bio(raw, bio, bio)
    }

    deinit {
        // Otherwise a client that hangs up without QUIT could not resume its session (RFC 5246 §7.2.1 allows it).
        if isEstablished, !hasFailed { SSL_set_shutdown(raw, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN) }
        SSL_free(raw)
    }

    convenience init?(accepting context: TLSServerContext, bindsLogins: Bool = true) {
        self.init(
            raw: context.raw, keeping: context, namesCount: context.verifiesClients, bindsLogins: bindsLogins)
        SSL_set_accept_state(raw)
    }

    /// `name` is sent as SNI, unless it is an address.
    convenience init?(
        connecting context: TLSClientContext, name: String, mode: DialTarget.TLSMode, bindsLogins: Bool = true
    ) {
        self.init(
            raw: context.raw(for: mode), keeping: context, namesCount: mode.authenticatesHost,
            bindsLogins: bindsLogins)
        SSL_set_connect_state(raw)
        if case .dane(let records, let names) = mode {
            guard expect(records, names) else { return nil }
            return
        }
        // RFC 6066 §3: a literal address is no server name.
        if PeerName(name) == .host {
            guard chappe_SSL_set_tlsext_host_name(raw, name) == 1 else { return nil }
        }
        if case .verify(let names) = mode { guard expect(names) else { return nil } }
    }

    /// The base domain becomes the SNI name (RFC 7672 §8.1). False if OpenSSL can read none of the records.
    private func expect(_ records: [[UInt8]], _ names: [String]) -> Bool {
        guard let base = names.first, SSL_dane_enable(raw, base) > 0,
            names.dropFirst().allSatisfy({ SSL_add1_host(raw, $0) == 1 })
        else { return false }
        // RFC 7672 §3.2.3: without DNS names, the common name counts.
        SSL_set_hostflags(raw, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
        let addedCount = records.count { record in
            let data = Array(record.dropFirst(3))
            return !data.isEmpty
                && SSL_dane_tlsa_add(raw, record[0], record[1], record[2], data, data.count) > 0
        }
        return addedCount > 0
    }

    /// RFC 9525 §6.3: names of the subject alternative name only, a wildcard only as the whole left-most
    /// label.
    private func expect(_ names: [String]) -> Bool {
        SSL_set_hostflags(
            raw, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT))
        for name in names {
            switch PeerName(name) {
            case .host: guard SSL_add1_host(raw, name) == 1 else { return false }
            case .address(let text):
                guard X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(raw), text) == 1 else { return false }
            }
        }
        // Without a name every certificate of the authority would do.
        return !names.isEmpty
    }

    var isServer: Bool { SSL_is_server(raw) == 1 }

    // MARK: From and to the wire

    /// Lets the steps in `body` read `octets`.
    func withInput(_ octets: UnsafeRawBufferPointer, _ body: () -> Void) {
        wire.inbound = octets
        body()
        wire.inbound = UnsafeRawBufferPointer(start: nil, count: 0)
    }

    var hasInput: Bool { !wire.inbound.isEmpty || SSL_has_pending(raw) == 1 }

    /// The records that wait to be sent.
    func takeOutbound() -> [UInt8] { exchange(&wire.outbound, with: []) }

    /// What `encrypt` was given before the handshake was complete.
    func takeEarlyOutput() -> [UInt8] { exchange(&earlyOutput, with: []) }

    // MARK: Steps

    func handshake() -> Step {
        ERR_clear_error()
        let result = SSL_do_handshake(raw)
        isEstablished = result == 1
        if isEstablished { return .done }
        let step = outcome(of: result)
        guard case .failed(let error) = step else { return step }
        let verification = SSL_get_verify_result(raw)
        if SSL_get_verify_mode(raw) & SSL_VERIFY_PEER != 0 && namesCount && verification != X509_V_OK {
            return .failed(
                .certificateRefused(
                    Self.fault(CInt(verification)),
                    detail: String(cString: X509_verify_cert_error_string(verification))))
        }
        return .failed(.handshakeFailed(detail: error.detail))
    }

    private static func fault(_ verification: CInt) -> CertificateFault {
        switch verification {
        case X509_V_ERR_CERT_HAS_EXPIRED: .expired
        case X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH: .wrongName
        case X509_V_ERR_DANE_NO_MATCH: .noMatchingTLSA
        default: .notTrusted
        }
    }

    /// Decrypts as much as possible. `needsInput` is the usual end; `done` means that the buffer is full.
    func decrypt(into buffer: UnsafeMutableRawBufferPointer) -> (UnsafeRawBufferPointer, Step) {
        var count = 0
        var step = Step.done
        ERR_clear_error()
        while case .done = step, count < buffer.count {
            let result = SSL_read(raw, buffer.baseAddress! + count, CInt(buffer.count - count))
            count += max(0, Int(result))
            if result <= 0 { step = outcome(of: result) } else if !hasInput { step = .needsInput }
        }
        return (UnsafeRawBufferPointer(rebasing: buffer[..<count]), step)
    }

    /// Returns false if the session is broken.
    func encrypt(_ plain: [UInt8]) -> Bool {
        guard isEstablished, !plain.isEmpty else {
            earlyOutput += plain
            return true
        }
        guard !hasFailed else { return false }
        let count = plain.count
        wire.outbound.reserveCapacity(wire.outbound.count + count + 64 * (count / Self.recordOctets + 1))
        ERR_clear_error()
        hasFailed = SSL_write(raw, plain, CInt(count)) != CInt(count)
        return !hasFailed
    }

    /// The last records: `last` and close_notify. After a fatal error, SSL_shutdown(3) must not be called.
    func finish(after last: [UInt8]) -> [UInt8] {
        if isEstablished, !hasFailed, encrypt(last) {
            ERR_clear_error()
            SSL_shutdown(raw)
        }
        return takeOutbound()
    }

    private func outcome(of result: CInt) -> Step {
        switch SSL_get_error(raw, result) {
        case SSL_ERROR_WANT_READ, SSL_ERROR_WANT_WRITE: return .needsInput
        case SSL_ERROR_ZERO_RETURN: return .closed
        default:
            hasFailed = true
            return .failed(.broken(detail: LibraryErrors.take()))
        }
    }

    // MARK: What the handshake showed

    /// Whether all that waits to be sent after the handshake is a server's session ticket, which RFC 8446 §4.6.1 lets
    /// leave at any time.
    var owesOnlyTickets: Bool { isServer && SSL_version(raw) >= TLS1_3_VERSION }

    var facts: TLSFacts {
        var facts = TLSFacts(
            version: String(cString: SSL_get_version(raw)),
            cipher: SSL_CIPHER_get_name(SSL_get_current_cipher(raw)).map { String(cString: $0) } ?? "",
            serverName: serverName, exporter: bindsLogins ? exporter() : [])
        if let certificate = PeerCertificate(of: raw) {
            facts.peerFingerprint = certificate.fingerprint
            let verification = SSL_get_verify_result(raw)
            if namesCount && verification == X509_V_OK {
                facts.verifiedPeerNames = certificate.names
            } else if namesCount {
                facts.peerProblem = String(cString: X509_verify_cert_error_string(verification))
            }
        }
        return facts
    }

    /// As it stood in SNI: a stranger's text, on the server's side.
    private var serverName: String? {
        SSL_get_servername(raw, TLSEXT_NAMETYPE_host_name).map { String(cString: $0).printable(limit: 255) }
    }

    /// The value of `tls-exporter`, or nothing where it would not be unique to this connection.
    private func exporter() -> [UInt8] {
        // RFC 9266 §2, §4.2: before TLS 1.3 only with the extended master secret (RFC 7627).
        guard SSL_version(raw) >= TLS1_3_VERSION || chappe_SSL_get_extms_support(raw) == 1 else { return [] }
        let label = "EXPORTER-Channel-Binding"
        return [UInt8](unsafeUninitializedCapacity: 32) { buffer, count in
            // The context is the empty string, which before TLS 1.3 is not the same as none (RFC 5705 §4).
            let done = SSL_export_keying_material(
                raw, buffer.baseAddress, 32, label, label.utf8.count, "", 0, 1)
            count = done == 1 ? 32 : 0
        }
    }
}
