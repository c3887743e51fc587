package import MailValues
import MessageFormat

/// A reply, or the explanation in a bounce, searched for signs that the failure is not about the recipient.
///
/// Words such as "user unknown" also appear when a host refuses the sender, the message, or a forwarding target.
package struct FailureText: Sendable {
    /// Replies about the client's login or about storage, whatever their text is.
    private static let otherCodes = ["525", "530", "534", "535", "538", "552"]
    /// Hosts name these as the contact.
    private static let contacts = ["postmaster@", "abuse@", "mailer-daemon@"]
    private static let expiry = Words.list(
        "retry timeout|retry time|queue too long|too long in|expired|timed out|long failure period|deferred"
            + "|giving up after|gave up after|could not be delivered for|could not deliver for")
    private static let forwarding = Words.list("generated from|expanded from|forwarded to")
    private static let senderStage = [
        "mail from:", "mail from command", "after mail from", "reply to mail from", "sender was rejected",
    ]
    private static let dataStage = [
        "end of data", "after data", "pipelined data", "data command", "command data", "reply to data",
        "bdat",
        "after i sent the message", ">>> . ",
    ]
    /// Yahoo checks the recipient only after DATA.
    private static let unknownAfterData = Words.list("dd this user doesn t have a")

    /// In lower case, with single spaces.
    private let octets: ArraySlice<UInt8>
    private let words: Words

    package init(_ text: String) {
        let lowered = text.utf8.prefix(BounceClass.textOctetsLongest).map(\.loweredASCII)
        octets = ArraySlice(lowered.split { $0 <= 0x20 }.joined(separator: [0x20]))
        words = Words(octets)
    }

    /// Whether a permanent reply shows that the recipient's address is dead.
    package static func provesDead(_ recipient: Mailbox, by reply: Reply) -> Bool {
        let text = FailureText(reply.description)
        return BounceClass(reply).isDeadAddress && !text.hasOtherCause
            && !text.namesOthers(than: ListAddress(recipient))
    }

    /// Some providers answer DATA with "unknown user" when the filter of an existing user refuses the sender.
    package var countsAfterData: Bool { words.contains(anyOf: Self.unknownAfterData) }

    /// With pipelining, Sendmail also shows a reply to RCPT after `>>> DATA`. Then the refusal of DATA follows.
    var isAfterData: Bool {
        contains(anyOf: Self.dataStage)
            || contains(anyOf: [">>> data"]) && !contains(anyOf: ["<<< 503", "no valid recipients"])
    }

    /// The failure was temporary, or about the sender, or about a forwarding target.
    var hasOtherCause: Bool {
        words.contains(anyOf: Self.expiry + Self.forwarding) || contains(anyOf: Self.senderStage)
            || codes.contains { $0.first == "4" || Self.otherCodes.contains($0) }
    }

    /// Reply codes such as `450`, and status codes such as `4.1.1`.
    var codes: [String] {
        tokens(between: "()#-:;,'\"").filter { token in
            let numbers = token.split(separator: ".").map { Int($0) ?? .max }
            if numbers.count == 1 { return (400..<560).contains(numbers[0]) && numbers[0] % 100 < 60 }
            return numbers.count == 3 && (4...5).contains(numbers[0]) && numbers[1] <= 7 && numbers[2] < 1000
        }
    }

    func namesOthers(than recipient: ListAddress) -> Bool {
        tokens(between: "<>()[]:;,\"").contains { token in
            let text =
                token.first == "'" ? String(token.dropFirst().dropLast(token.last == "'" ? 1 : 0)) : token
            guard let address = ListAddress(text) else { return false }
            return address != recipient && !Self.contacts.contains(where: text.hasPrefix)
        }
    }

    private func contains(anyOf marks: [String]) -> Bool {
        marks.contains { octets.index(of: Array($0.utf8)) != nil }
    }

    /// Without dots at their ends.
    private func tokens(between separators: String) -> [String] {
        octets.split { $0 == 0x20 || separators.utf8.contains($0) }.map { token in
            var token = token.drop { $0 == 0x2E }
            while token.last == 0x2E { token.removeLast() }
            return String(decoding: token, as: UTF8.self)
        }
    }
}
