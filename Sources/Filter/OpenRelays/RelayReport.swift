package import AdminProtocol
import BlockLists
import ClusterInterface
import FilterValues
package import MailValues
import ReplicatedFacts

/// The evidence for which one node blocked a host.
package struct RelayReport: Sendable, Equatable, Codable {
    /// How long the cluster keeps a report.
    package static let lifetime = Duration.seconds(7 * 86_400)

    package var host: String
    /// The name of the node. It is not stored.
    package var member = ""
    package var blockedAt: Moment
    package var until: Moment
    package var signs: [RelayEvidence.Sign]
    /// The id of the last message, for `chappe explain`. Empty if the node confirmed another node's report.
    package var message = ""
    /// The host's own Received field in that message, by which its operator finds it in the log.
    package var received = ""

    package init(host: IPAddress, evidence: RelayEvidence, blockedAt: Timestamp, until: Timestamp) {
        (self.host, signs) = (host.description, evidence.signs)
        (self.blockedAt, self.until) = (Moment(blockedAt), Moment(until))
    }

    package init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets), let address = IPAddress(fields.text(1)) else { return nil }
        (host, blockedAt, until) = (address.description, Moment(fields.time(2)), Moment(fields.time(3)))
        signs = fields.list(4).compactMap { NumberedFields($0) }.map {
            .init(points: $0.number(1), text: $0.text(2))
        }
        (message, received) = (fields.text(5), fields.text(6))
    }

    /// The longest texts are shortened until the report fits into a shared table.
    package var octets: [UInt8] {
        stride(from: 320, through: 0, by: -16).lazy.map { encoded(textOctets: $0) }
            .first { $0.count <= SharedValue.octetsLongest } ?? []
    }

    private func encoded(textOctets: Int) -> [UInt8] {
        var writer = FieldWriter()
        writer.bytes(1, host.utf8)
        writer.number(2, UInt64(clamping: blockedAt.timestamp.milliseconds))
        writer.number(3, UInt64(clamping: until.timestamp.milliseconds))
        for sign in signs {
            var inner = FieldWriter()
            inner.number(1, UInt64(sign.points))
            inner.bytes(2, sign.text.utf8.prefix(textOctets))
            writer.element(4, inner.octets)
        }
        writer.bytes(5, message.utf8)
        writer.bytes(6, received.utf8.prefix(textOctets))
        return writer.octets
    }

    /// Stores a Received field on one line. Its mail addresses are hidden, because the recipient may be a trap.
    package mutating func quote(received text: String) {
        let words = text.prefix(SharedValue.octetsLongest).split(whereSeparator: \.isWhitespace)
        received = words.map { $0.contains("@") ? "<hidden>" : $0 }.joined(separator: " ").printable(
            limit: .max)
    }
}

/// The answer to `GET relays`.
package struct RelayOverview: Sendable, Codable {
    package struct Relay: Sendable, Codable {
        /// On the node that answers.
        package enum State: String, Sendable, Codable, CaseIterable {
            case blocked, reported, released, expired
        }

        package var host: String
        package var state: State
        /// One per node, the oldest first.
        package var reports: [RelayReport]

        package init(host: String, state: State, reports: [RelayReport]) {
            (self.host, self.state, self.reports) = (host, state, reports)
        }
    }

    package var relays: [Relay]
    /// The postmaster's address.
    package var contact: String

    package init(_ relays: [Relay], contact: String) { (self.relays, self.contact) = (relays, contact) }
}

extension RelayOverview.Relay {
    /// Nil if no node blocks the host any more.
    package var until: Moment? { state == .blocked || state == .reported ? reports.map(\.until).max() : nil }

    /// The lines of a report for the host's operator.
    package func letter(contact: String) -> [String] {
        var lines = [
            "Subject: \(host) appears to be an open relay", "",
            "Your host \(host) appears to relay mail for strangers.",
            until.map { "We refuse its mail until \($0)." }
                ?? "We refused its mail for a while. The block has ended.",
        ]
        for report in reports {
            lines += ["", "Our node \(report.member) found at \(report.blockedAt):"]
            lines += report.signs.map { "  - \($0.text)" }
            if !report.message.isEmpty { lines.append("  Our id of the last message: \(report.message)") }
            if !report.received.isEmpty { lines.append("  Its newest Received header: \(report.received)") }
        }
        return lines + [
            "", "Please allow relaying only after a login or from your own networks, check the host",
            "for malware, and remove the spam from its queue.", "If you have questions, write to \(contact).",
        ]
    }
}
