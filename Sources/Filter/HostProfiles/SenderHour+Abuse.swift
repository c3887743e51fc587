import MailValues

/// From evidence to signs. One message, one template and one file count once.
extension SenderHour {
    private typealias Step = (count: Int, percent: Int, points: Int)

    /// The abuse is a group's only if it comes from this many senders. Otherwise a smaller unit shows it.
    static let sendersOfGroupLeast = 3
    /// One message to an old address list is no guessing.
    static let messagesToUnknownLeast = 5
    private static let percentOfGuessing = 70

    func signsOfAbuse(of part: SenderPart?) -> [Sign] {
        guard !evidence.isEmpty else { return [] }
        func all(_ kind: Evidence.Kind) -> [Evidence] {
            let all = evidence.filter { $0.kind == kind }
            guard let part, part.isGroup else { return all }
            let senders = all.distinct { part.origin == nil ? $0.origin ?? $0.address : $0.address }
            return senders >= Self.sendersOfGroupLeast ? all : []
        }
        let signs = [
            spam(all(.spam).filter { $0.isStopped || !isLifted }), viruses(all(.virus)), traps(all(.trap)),
            isLifted ? nil : unknownRecipients(all(.unknownRecipient), of: part),
        ]
        return signs.compactMap { $0 }.filter { $0.points > 0 }
    }

    private var messages: Int { activity.messages + missed }

    /// A template is judged once, by its grade. How far it spreads then decides how urgent it is.
    private func spam(_ all: [Evidence]) -> Sign? {
        let templates = Dictionary(grouping: all, by: \.item).values
        var signs: [Sign] = []
        for copies in templates {
            let clear = copies.count(where: \.isClear)
            signs.append(
                Sign(
                    .spam, points: Self.points(clear, [(3, 0, 2), (5, 0, 3), (8, 0, 4)]),
                    "\(clear) messages with one text that is clearly spam"))
            let domains = copies.distinct(\.domain)
            signs.append(
                Sign(
                    .spam, points: Self.points(copies.count, [(5, 0, domains >= 3 ? 3 : 1)]),
                    "\(copies.count) messages with one text that may be spam"
                        + (domains >= 3 ? ", from \(domains) sender domains" : "")))
        }
        // A contact form or a forwarding address passes various spam to the same reader.
        if all.distinct(\.recipients) >= 3 {
            let clear = templates.count { $0.contains(where: \.isClear) }
            let points = max(
                Self.points(templates.count, of: messages, [(3, 30, 1), (4, 30, 3), (7, 50, 4)]),
                Self.points(clear, of: messages, [(5, 5, 3), (8, 5, 4)]))
            signs.append(
                Sign(
                    .spam, points: points,
                    "\(templates.count) different texts in \(activity.messages) messages look like spam"))
        }
        return signs.max { ($0.points, $1.description) < ($1.points, $0.description) }
    }

    /// The filter refuses each of these messages, so a restriction is for a machine that goes on.
    private func viruses(_ all: [Evidence]) -> Sign? {
        guard let first = all.first else { return nil }
        let (files, targets) = (all.distinct(\.item), all.distinct(\.recipients))
        let points = max(
            Self.points(files, [(1, 0, 1), (3, 0, 3), (5, 0, 4)]), Self.points(targets, [(8, 0, 4)]))
        let author = all.distinct(\.address) == 1 ? first.address.map { " from \($0)" } : nil
        return Sign(
            .viruses, points: points,
            "\(files.counted("infected file"))\(author ?? "")"
                + (targets > 1 ? ", in \(targets) messages" : ""))
    }

    private func traps(_ all: [Evidence]) -> Sign? {
        let count = min(all.distinct(\.item), all.distinct(\.message))
        return Sign(
            .traps, points: Self.points(count, of: messages, [(1, 0, 1), (2, 10, 3), (3, 10, 4)]),
            "mail to \(count.counted("spam trap"))")
    }

    private func unknownRecipients(_ all: [Evidence], of part: SenderPart?) -> Sign? {
        guard all.count >= Self.messagesToUnknownLeast else { return nil }
        let (unknown, whole) = (activity.unknownRecipients, activity.recipients + earlierRecipients + missed)
        let points = Self.points(unknown: unknown, of: whole)
        let text = "\(unknown) of \(max(activity.recipients, unknown)) recipients do not exist"
        // Visitors choose the recipients of a form. A program that guesses addresses hits hardly any.
        guard part?.isGroup != true, part?.isScript == true || unknown * 100 < whole * Self.percentOfGuessing,
            let template = Self.commonTemplate(of: all)
        else { return Sign(.unknownRecipients, points: points, text) }
        var sign = Sign(.unknownRecipients, points: min(points, 1), text)
        if points >= Restriction.hold.points { sign.template = template }
        return sign
    }

    /// One fact with the template that four in five have.
    private static func commonTemplate(of all: [Evidence]) -> Evidence? {
        let templates = Dictionary(grouping: all.filter { $0.template != nil }, by: \.item).values
        return templates.first { $0.count * 5 >= all.count * 4 }?.first
    }

    static func points(unknown: Int, of recipients: Int) -> Int {
        points(unknown, of: recipients, [(5, 33, 1), (15, 33, 2), (25, 50, 3), (35, percentOfGuessing, 4)])
    }

    /// The points of the last step whose count and share are reached.
    private static func points(_ count: Int, of whole: Int = 0, _ steps: [Step]) -> Int {
        steps.last { count >= $0.count && count * 100 >= whole * $0.percent }?.points ?? 0
    }
}

extension [Evidence] {
    fileprivate func distinct<Value: Hashable>(_ value: (Evidence) -> Value) -> Int { Set(map(value)).count }
}
