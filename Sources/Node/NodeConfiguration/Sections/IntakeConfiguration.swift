package import HostSystem
import Intake
package import SMTPProtocol

/// Limits for incoming mail, for the whole node and for each session.
package struct IntakeConfiguration: Sendable, Equatable {
    private static let octetsInFlightUsual = 256 << 20
    /// The default reserves this many open files for the store, deliveries and DNS, but at most half of the limit.
    private static let filesReserved = 4096

    package var limits = SessionLimits()
    package var sessionsTotal: Int?
    package var sessionsPerNetwork: Int?
    package var octetsInFlight: Int?
    /// RFC 5321 §6.3 recommends at least 100.
    package var hopLimit = 100

    package init() {
        // The header must fit into one stored chunk, which has 256 KiB.
        limits.headerOctets = 256 << 10
    }

    package func sessions(within memory: MemoryLimit, files: Int = .max) -> Int {
        sessionsTotal
            ?? min(
                memory.budget(default: SessionCensus.Limits().total),
                max(files / 2, files - Self.filesReserved))
    }

    package func octetsInFlight(within memory: MemoryLimit) -> Int {
        octetsInFlight ?? max(64 << 20, memory.budget(default: Self.octetsInFlightUsual))
    }

    static var settings: SettingTable<Self> {
        let census = SessionCensus.Limits()
        return SettingTable<Self> {
            Setting(
                comment:
                    "Limits for the whole node. Unless you set them, `sessions` and `octets-in-flight` shrink below 3GiB of memory, and `sessions` at a low limit of open files."
            )
            Setting(
                "sessions", optional: \.sessionsTotal, .count(1...1_000_000), default: census.total,
                "concurrent sessions")
            Setting(
                "sessions-per-network", optional: \.sessionsPerNetwork, .count(1...1_000_000),
                default: census.perNetwork,
                "concurrent sessions from one IPv4 /24 or IPv6 /64; `relay.networks` are exempt")
            Setting(
                "octets-in-flight", optional: \.octetsInFlight, .size(from: "1MiB", to: "1TiB"),
                default: octetsInFlightUsual,
                "memory for messages being received; at the limit, the node pauses reading", .needsRestart)
            Setting(
                "hops", \.hopLimit, .count(20...1_000),
                "number of Received headers at which a message is refused as a mail loop")
            Setting<Self>(step: { $1.checkSessions($0) })
            Setting(comment: "Limits per session. A listener's `limits` can override each of them.")
            SessionLimits.settings.embedded(at: \Self.limits)
        }
    }

    private func checkSessions(_ section: Section) {
        guard let sessionsTotal, let sessionsPerNetwork, sessionsPerNetwork > sessionsTotal else { return }
        section.error("sessions-per-network", "is more than `limits.sessions`; lower it")
    }
}

extension SessionLimits {
    static var settings: SettingTable<Self> {
        let timeout = SettingKind.duration(from: "1s", to: "1d")
        let commandTimeout = timeout.warning {
            $0 < .seconds(300) ? "slow clients may be disconnected; RFC 5321 asks for at least 5m" : nil
        }
        return SettingTable<Self> {
            // RFC 5321 §4.5.3.1.7
            Setting(
                "message-size", \.messageOctets, .size(from: "64KiB", to: "2GiB"),
                "largest message, announced as SIZE; at least 64KiB")
            // RFC 5321 §4.5.3.1.8
            Setting(
                "recipients", \.recipientCount, .count(100...100_000), "recipients per message; at least 100")
            Setting(
                "recipients-of-reports", \.nullPathRecipientCount, .count(1...100_000),
                "recipients per message with a null sender, if lower than `recipients`")
            Setting(
                "transactions", \.transactionCount, SettingKind.count(1...1_000_000).or("unlimited"),
                "messages per session")
            Setting(
                "header-size", \.headerOctets, .size(from: "16KiB", to: "256KiB"),
                "largest message header; at most 256KiB")
            Setting(
                "line-length", \.textLineOctets, .size(from: "998B", to: "64MiB"),
                "longest line in a message; the standard allows 998B, but real mail has longer lines")
            Setting(
                "command-line", \.commandLineOctets, .size(from: "512B", to: "64KiB"),
                "longest SMTP command, not counting the extra length that extensions allow")
            Setting(
                "authentication-line", \.authenticationLineOctets, .size(from: "2KiB", to: "64KiB"),
                "longest line in an AUTH exchange")
            Setting(
                "errors", \.errorCount, .count(1...10_000),
                "5xx replies since the last accepted message; then the session ends with 421")
            Setting(
                "junk-commands", \.junkCommandCount, .count(1...100_000),
                "the same for commands such as NOOP, RSET and VRFY")
            Setting(
                "command-timeout", \.commandTimeout, commandTimeout,
                "wait for the next command; RFC 5321 asks for at least 5m")
            Setting("content-timeout", \.contentTimeout, timeout, "wait for more data within a message")
            Setting("message-timeout", \.messageTimeout, timeout, "time to receive a whole message")
            Setting("handshake-timeout", \.handshakeTimeout, timeout, "time for the TLS handshake")
            Setting(
                "answer-timeout", \.answerTimeout, timeout,
                "time for the node to reply; then it sends a temporary error, but it waits for a disk write that has begun"
            )
            Setting(
                "session-timeout", \.sessionTimeout, timeout,
                "longest session; a running transaction may finish")
            Setting(
                "drain-timeout", \.drainTimeout, timeout,
                """
                While the node shuts down, a client that sends nothing for this long gets 421 and is disconnected. \
                A client that keeps sending may finish its message, until `shutdown.grace` ends.
                """)
        }
    }
}
