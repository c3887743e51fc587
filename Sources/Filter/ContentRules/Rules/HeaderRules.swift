import FilterValues
import MessageAnalysis

/// Checks the shape of the header section.
enum HeaderRules {
    /// RFC 5322 §3.6 allows each of these once.
    private static let singleFields = ["from", "subject", "date", "to", "message-id"]

    static let all: [Rule] = [
        Rule(
            "header.repeated", 2, "A header that is allowed once appears several times",
            cause: "header-form", silencedBy: .bounce
        ) { message in
            var seen = 0
            for index in message.view.fields.indices {
                guard let number = singleFields.firstIndex(of: message.view.fields[index].name) else {
                    continue
                }
                if seen >> number & 1 == 1 { return singleFields[number] }
                seen |= 1 << number
            }
            return nil
        },
        Rule(
            "subject.disguised", 2.5, "The subject has look-alike or invisible characters", cause: "disguise"
        ) {
            Skeleton.disguisedWords(in: $0.view.subject ?? "").first
        },
        Rule("subject.capitals", 0.4, "The subject is in capital letters", cause: "subject-style") {
            guard let subject = $0.view.subject, !subject.utf8.contains(where: \.isLowercase), subject.isASCII
            else { return nil }
            return subject.utf8.count(where: \.isUppercase) >= 12 ? subject : nil
        },
        Rule(
            "to.alike", 1.5, "The recipients are a section of a sorted address list", cause: "recipients",
            silencedBy: .ownClient
        ) {
            guard let field = $0.view.field("to"), field.raw.count(where: { $0 == 0x40 }) >= 5 else {
                return nil
            }
            let names = $0.view.to.map(\.localPart)
            return names.count >= 5 && Set(names.map { $0.prefix(2) }).count == 1 ? field.text : nil
        },
        // Libraries that encode every subject use UTF-8.
        Rule("_subject.needless-encoding") {
            guard let raw = $0.view.field("subject")?.raw, raw.first == 0x3D, $0.view.subject?.isASCII == true
            else { return nil }
            return raw.includes("?b?") && !raw.includes("utf-8") ? raw.text : nil
        },
        // Outlook puts the computer's name there.
        Rule("_message-id.host-is-user") {
            guard let host = $0.messageID?.right.text, host.utf8.count >= 4 else { return nil }
            return host.lowercased() == $0.author?.localPart ? "" : nil
        },
    ]
}
