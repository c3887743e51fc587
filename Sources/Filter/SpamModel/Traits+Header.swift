import FilterValues
import MessageAnalysis

extension Traits {
    /// Our own users send from home, so only the clients of incoming mail have traits.
    mutating func addClient(_ context: MailContext) {
        guard context.direction == .incoming else { return }
        if let hello = context.helloName?.utf8, !hello.isEmpty {
            add("client.hello", if: hello.count(of: ".") == 0 || hello.last?.isLetter == false)
        }
        add("client.no-name", if: context.reverseName == .missing)
        guard case .confirmed(let name) = context.reverseName else { return }
        let numbers = zip(name.utf8, name.utf8.dropFirst()).count { $0.isDigit && !$1.isDigit }
        add("client.numbers", if: numbers > 3)
        if let hello = context.helloName, hello != name {
            add(
                "client.other-name", if: HostName(hello).registrableDomain != HostName(name).registrableDomain
            )
        }
    }

    mutating func addReply(_ view: MessageView, subject: Words) {
        let sender = view.from.first
        if let reply = view.replyTo.first, let host = reply.host, reply.address != sender?.address {
            add("reply.elsewhere", if: host.registrableDomain != sender?.host?.registrableDomain)
            add(
                "reply.free", if: MessageFeatures.freeMailers.contains(String(host.name.prefix { $0 != "." }))
            )
        }
        if let first = subject.all.first,
            Self.replyPrefixes.contains(String(decoding: subject[first], as: UTF8.self))
        {
            let hasThread = view.field("references") != nil || view.field("in-reply-to") != nil
            add(hasThread ? "reply.thread" : "reply.no-thread", if: true)
        }
    }

    /// Marks of the program that wrote the message.
    mutating func addProgram(_ view: MessageView) {
        if let id = view.field("message-id")?.raw {
            let left = id.prefix { $0 != UInt8(ascii: "@") }
            add("id", Self.form(left))
            add("id.no-domain", if: id[left.endIndex...].count(of: ".") == 0)
        }
        // Mailman's boundaries begin with a row of "=". They show the list, and not the author's program.
        if let type = view.field("content-type")?.raw, type.count(of: "=") < 15 {
            add("type", Self.form(type.drop { $0 != UInt8(ascii: ";") }))
        }
        if let mailer = view.field("x-mailer") ?? view.field("user-agent") {
            add("mailer", mailer.raw.prefix(20).prefix { !$0.isDigit })
        }
    }

    /// The punctuation of a value, with 9 for each number and x for each other word.
    private static func form(_ value: ArraySlice<UInt8>) -> [UInt8] {
        var form: [UInt8] = []
        var isInWord = false
        for octet in value where octet != 0x0D && form.count < 16 {
            let belongs = octet.isLetter || octet.isDigit
            if !belongs || !isInWord { form.append(belongs ? UInt8(ascii: "9") : octet) }
            if octet.isLetter { form[form.count - 1] = UInt8(ascii: "x") }
            isInWord = belongs
        }
        return form
    }

    private static let replyPrefixes = set("re aw sv antw rif res")
}

extension MessageFeatures {
    /// The first label of each domain. The model was trained with this list.
    package static let freeMailers = Traits.set(
        "gmail yahoo hotmail outlook aol live msn icloud gmx yandex qq 163 126 protonmail proton naver")
}
