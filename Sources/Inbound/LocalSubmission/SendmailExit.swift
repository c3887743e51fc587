package import MailValues

/// How `sendmail` ends, as the programs that call it understand it (sysexits.h).
package enum SendmailExit: Int32, Sendable {
    case accepted = 0
    case usage = 64
    /// The message or an address is wrong.
    case data = 65
    case noUser = 67
    case noHost = 68
    /// Refused for another reason.
    case unavailable = 69
    /// The system has failed us: no such user, no memory.
    case system = 71
    /// Standard input cannot be read.
    case input = 74
    /// Nothing is wrong with the message: who still has it tries again.
    case temporary = 75
    case notPermitted = 77

    /// What is said of one recipient who did not get the message.
    package init(_ reply: Reply) {
        guard reply.isPermanent else {
            self = .temporary
            return
        }
        switch (reply.enhanced?.subject, reply.enhanced?.detail) {
        case (1, 2): self = .noHost
        case (1, 3), (1, 7), (1, 8), (3, 4), (6, _): self = .data
        case (1, _): self = .noUser
        case (7, _): self = .notPermitted
        default: self = reply.code == 501 || reply.code == 553 ? .data : .unavailable
        }
    }

    /// Of several recipients: what waiting may still help comes first, because the caller has the message.
    package static func worst(_ exits: some Sequence<SendmailExit>) -> SendmailExit {
        let exits = Set(exits)
        if exits.contains(.temporary) { return .temporary }
        return exits.subtracting([.accepted]).min { $0.rawValue < $1.rawValue } ?? .accepted
    }
}
