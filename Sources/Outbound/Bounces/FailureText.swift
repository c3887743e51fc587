import MailValues
import MessageFormat

/// A reply, or the explanation in a bounce, searched for signs that the failure is not about the recipient.
///
/// Words such as "user unknown" also appear when a host refuses the sender, the message, or a forwarding target.
struct FailureText: Sendable {
    /// Octets of a reply or an explanation that are searched.
    static let octetsLongest = 4096
    /// Replies about the client's login or about storage, whatever their text is.
    private static let otherCodes = ["525", "530", "534", "535", "538", "552"]
    /// Hosts name these as the contact.
    private static let contacts = ["postmaster@", "abuse@", "mailer-daemon@"]
    private static let senderStage = [
        "mail from:", "mail from command", "after mail from", "reply to mail from", "sender was rejected",
    ]
    private static let dataStage = [
        "end of data", "after data", "pipelined data", "data command", "command data", "reply to data",
        "bdat",
        "after i sent the message", ">>> . ",
    ]

    /// In lower case, with single spaces.
    private let octets: ArraySlice<UInt8>
    let words: Words
    /// Reply codes such as `450`, and status codes such as `4.1.1`.
    private(set) var codes: [String] = []

    init(_ text: String) {
        let lowered = text.utf8.prefix(Self.octetsLongest).map(\.loweredASCII)
        octets = ArraySlice(lowered.split { $0 <= 0x20 }.joined(separator: [0x20]))
        words = Words(octets)
        codes = tokens(between: "()#-:;,'\"").filter(Self.isCode)
    }

    var replyCode: String? { codes.first { !$0.contains(".") } }

    /// The first status code after the reply code. One before it is from the server that quotes the reply.
    var status: EnhancedStatus? {
        let rest = replyCode == nil ? codes[...] : codes.drop { $0.contains(".") }
        let numbers = rest.first { $0.contains(".") }?.split(separator: ".").compactMap { UInt16($0) }
        guard let numbers, numbers.count == 3 else { return nil }
        return EnhancedStatus(UInt8(numbers[0]), numbers[1], numbers[2])
    }

    /// The codes of the reply itself, without those that its text mentions.
    var ownCodes: [String] { [replyCode, status?.description].compactMap { $0 } }

    var isTemporary: Bool { codes.contains { $0.first == "4" } }
    var hasOtherCode: Bool { codes.contains(where: Self.otherCodes.contains) }
    var isAfterMail: Bool { contains(anyOf: Self.senderStage) }

    /// `550 : User unknown`. Mobile carriers send this after DATA, when the filter of an existing user refuses the sender.
    var hasEmptyAddress: Bool {
        let tokens = tokens(between: ";")
        return zip(tokens, tokens.dropFirst()).contains { code, next in
            (next == ":" || next == "<>:") && Self.isCode(String(code.prefix { $0 != ":" }))
        }
    }

    /// With pipelining, Sendmail also shows a reply to RCPT after `>>> DATA`. Then the refusal of DATA follows.
    var isAfterData: Bool {
        contains(anyOf: Self.dataStage)
            || contains(anyOf: [">>> data"]) && !contains(anyOf: ["<<< 503", "no valid recipients"])
    }

    /// In their order, without the host's contacts.
    var addresses: [ListAddress] {
        tokens(between: "<>()[]:;,\"").compactMap { token in
            let text =
                token.first == "'" ? String(token.dropFirst().dropLast(token.last == "'" ? 1 : 0)) : token
            return Self.contacts.contains(where: text.hasPrefix) ? nil : ListAddress(text)
        }
    }

    func namesOthers(than recipient: ListAddress) -> Bool { addresses.contains { $0 != recipient } }

    private static func isCode(_ token: String) -> Bool {
        guard token.utf8.first == 0x34 || token.utf8.first == 0x35 else { return false }
        let numbers = token.split(separator: ".").map { Int($0) ?? .max }
        if numbers.count == 1 { return (400..<560).contains(numbers[0]) && numbers[0] % 100 < 60 }
        return numbers.count == 3 && (4...5).contains(numbers[0]) && numbers[1] <= 7 && numbers[2] < 1000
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
