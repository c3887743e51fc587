package import MailValues

/// Where to open a connection, and how.
package struct DialTarget: Sendable, Equatable {
    package enum Language: UInt8, Sendable { case smtp, lmtp }
    package enum TLSMode: Sendable, Equatable {
        /// No TLS, even if offered.
        case none
        /// If offered; any certificate, lowest security level. A failed handshake throws `tlsFailed`: the
        /// caller may dial anew with `none`, but never with credentials.
        case may
        /// Encrypted or not at all; any certificate.
        case require
        /// Encrypted, and the certificate chains to a trusted authority and bears one of the names.
        case verify(names: [String])
        /// Encrypted, and the certificate matches one of the TLSA records, given in wire form (RFC 7672 §3). The
        /// first name is the TLSA base domain.
        case dane(records: [[UInt8]], names: [String])

        /// Whether a session in this mode proves who the host is.
        package var authenticatesHost: Bool {
            switch self {
            case .none, .may, .require: false
            case .verify, .dane: true
            }
        }
    }

    package var address: IPAddress
    package var port: UInt16
    /// The host's name, for SNI and logs; an MX's target or the smarthost's name.
    package var hostName: String
    /// Where the connection comes from; nil lets the kernel choose.
    package var source: IPAddress?
    /// The host that has `source`, if it is not this one.
    package var proxy: OutboundProxy?
    package var language: Language
    package var tls: TLSMode
    /// TLS from the first octet (port 465).
    package var implicitTLS: Bool
    package var credentials: Credentials?
    /// With `tls: .none`: the password may be sent without encryption. Otherwise only SCRAM-SHA-256, which does not
    /// show it, logs in there.
    package var allowsClearCredentials: Bool
    /// What we say in EHLO or LHLO.
    package var helloName: String

    package struct Credentials: Sendable, Hashable {
        package var user: String
        package var password: String
        /// If set, the login uses XOAUTH2, and the dialer puts an access token of this grant into `password`.
        package var tokenGrant: String?

        package init(user: String, password: String, tokenGrant: String? = nil) {
            self.user = user
            self.password = password
            self.tokenGrant = tokenGrant
        }

        package var xoauth2Message: [UInt8] {
            Array("user=\(user)\u{1}auth=Bearer \(password)\u{1}\u{1}".utf8)
        }
    }

    package init(
        address: IPAddress, port: UInt16, hostName: String, source: IPAddress? = nil,
        language: Language = .smtp,
        tls: TLSMode = .may, implicitTLS: Bool = false, credentials: Credentials? = nil,
        allowsClearCredentials: Bool = false, helloName: String
    ) {
        self.address = address
        self.port = port
        self.hostName = hostName
        self.source = source
        self.language = language
        self.tls = tls
        self.implicitTLS = implicitTLS
        self.credentials = credentials
        self.allowsClearCredentials = allowsClearCredentials
        self.helloName = helloName
    }
}

/// Why there is no session with a host.
package enum DialError: Error, Sendable, Equatable {
    /// TCP: refused, unreachable, timed out.
    case notConnected(detail: String)
    /// The greeting, EHLO or AUTH was answered with this.
    case refused(Reply, during: String)
    /// The host offers no STARTTLS and the mode asks for it.
    case tlsNotOffered
    /// The handshake failed; `detail` is for the log.
    case tlsFailed(detail: String)
    /// The mode demands a verified certificate, and the host's is not acceptable.
    case certificateRefused(CertificateFault, detail: String)
    /// It broke off or broke the rules before the session stood.
    case broken(detail: String)
    /// Our own patience ended before the session stood; `detail` says what was waited for, and how long.
    case timedOut(detail: String)
    /// The host takes the password only without encryption, and the target does not allow that.
    case clearPasswordNotAllowed
    /// The proxy refuses its user or its password.
    case proxyRefusedLogin(detail: String)
}

/// Why a host's certificate is not acceptable.
package enum CertificateFault: Sendable, Equatable { case expired, wrongName, notTrusted, noMatchingTLSA }

/// What the peer offers (its EHLO reply after TLS).
package struct PeerCapabilities: Sendable, Equatable {
    package var pipelining = false
    package var eightBitMIME = false
    package var smtpUTF8 = false
    package var chunking = false
    package var dsn = false
    package var enhancedStatusCodes = false
    package var requireTLS = false
    /// SIZE; 0: no fixed limit; nil: not offered.
    package var size: UInt64?
    /// LIMITS RCPTMAX and MAILMAX (RFC 9422).
    package var recipientMaximum: Int?
    package var mailMaximum: Int?
    /// The code with which the peer refused the STARTTLS that it had offered; the session went on in clear.
    package var startTLSRefusal: UInt16?
    package init() {}
}

/// One message for some recipients, to be sent in one transaction.
package struct OutboundTransaction: Sendable, Equatable {
    package struct Recipient: Sendable, Equatable {
        package var mailbox: Mailbox
        /// Given only where the peer offers DSN.
        package var notify: DSNNotify?
        package var originalRecipient: String?
        package init(mailbox: Mailbox, notify: DSNNotify? = nil, originalRecipient: String? = nil) {
            self.mailbox = mailbox
            self.notify = notify
            self.originalRecipient = originalRecipient
        }
    }

    package var reversePath: ReversePath
    package var recipients: [Recipient]
    /// The connection was used or idle before, so `ClientTimeouts.keptConnection` applies.
    package var isOnKeptConnection = false
    /// Only MAIL and RCPT are sent. The outcome of an accepted recipient is `delivered`.
    package var endsAfterRecipients = false
    package var sizeOctets: Int
    package var body: MailCommand.Body?
    package var smtpUTF8: Bool
    package var dsnReturn: MailCommand.Return?
    package var dsnEnvelopeID: String?
    /// Sent only if the peer offers REQUIRETLS. The caller has checked that the host is authenticated.
    package var requiresTLS = false

    package init(
        reversePath: ReversePath, recipients: [Recipient], sizeOctets: Int, body: MailCommand.Body? = nil,
        smtpUTF8: Bool = false, dsnReturn: MailCommand.Return? = nil, dsnEnvelopeID: String? = nil
    ) {
        self.reversePath = reversePath
        self.recipients = recipients
        self.sizeOctets = sizeOctets
        self.body = body
        self.smtpUTF8 = smtpUTF8
        self.dsnReturn = dsnReturn
        self.dsnEnvelopeID = dsnEnvelopeID
    }
}

/// The octets of a message on their way out: every line ends with CRLF, no dots added.
package protocol ContentSource: AnyObject, Sendable {
    /// The next pieces, empty at the end. A throw means that we could not read: the transaction is given up
    /// without a final dot.
    func next() async throws -> [[UInt8]]
    /// From the beginning again, for another attempt.
    func rewind()
    /// Is asked right before the end of the message is written. If it is false, the connection is reset instead.
    var mayFinish: Bool { get }
    /// All pieces, if they are in memory. The caller can use them instead of calling `next`.
    var whole: [[UInt8]]? { get }
}

extension ContentSource {
    package var mayFinish: Bool { true }
    package var whole: [[UInt8]]? { nil }
}

/// How a transaction ended, recipient by recipient.
package struct TransactionOutcome: Sendable, Equatable {
    package enum RecipientOutcome: Sendable, Equatable {
        /// The peer took responsibility: 2yz to the end of data (LMTP: this recipient's own).
        case delivered(Reply)
        /// 4yz or 5yz, and to which command.
        case refused(Reply, command: String)
        /// No reply: the connection broke or timed out. `afterDot`: the final dot may have arrived, the peer
        /// may have the message.
        case lost(detail: String, afterDot: Bool)
    }
    /// In the order of `OutboundTransaction.recipients`.
    package var recipients: [RecipientOutcome]
    /// False: the connection is of no further use.
    package var connectionUsable: Bool
    package init(recipients: [RecipientOutcome], connectionUsable: Bool) {
        self.recipients = recipients
        self.connectionUsable = connectionUsable
    }
}

/// An open, greeted session with a next hop. One transaction at a time.
package protocol ClientConnection: AnyObject, Sendable {
    var target: DialTarget { get }
    var capabilities: PeerCapabilities { get }
    var tls: TLSFacts? { get }
    /// False once the peer has closed or said 421 while idle.
    var isUsable: Bool { get }
    /// How long the host may keep the connection after its end. Zero unless a timer has ended it, as during a network cut.
    var remainsAtHost: Duration { get }
    func send(_ transaction: OutboundTransaction, content: any ContentSource) async -> TransactionOutcome
    /// QUIT, politely, without waiting long.
    func quit() async
    /// Reset the connection now.
    func abort()
}

package protocol Dialer: Sendable {
    func dial(_ target: DialTarget) async throws(DialError) -> any ClientConnection
}

extension DialError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .notConnected(let detail), .proxyRefusedLogin(let detail): "no connection: \(detail)"
        case .refused(let reply, let command): "refused at \(command): \(reply)"
        case .tlsNotOffered: "the host offers no TLS, and TLS is required"
        case .tlsFailed(let detail), .certificateRefused(_, let detail): "TLS failed: \(detail)"
        case .broken(let detail), .timedOut(let detail): detail
        case .clearPasswordNotAllowed: "the host accepts the password only without encryption"
        }
    }
}
