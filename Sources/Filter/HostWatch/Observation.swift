import ClusterInterface
import FilterService
import FilterValues
import HostProfiles
import MailValues
import MessageAnalysis
import RoutingPolicy
import SpamModel

/// What one filtered message shows about its sender.
struct Observation {
    var attribution: Attribution
    var activity = Activity()
    var evidence: [Evidence] = []
    /// The client passes on what somebody outside has sent.
    let isForwarded: Bool

    init(
        _ message: ExaminedMessage, of client: InsideSender, result: CheckResult, score: Double,
        actions: [FilterAction], _ marks: HostWatch.Marks
    ) {
        let context = message.context
        isForwarded = message.isForwarded(marks)
        attribution = Attribution(client: client, reversePath: context.reversePath)
        if attribution.address == nil, let author = message.view.from.first, let host = author.host {
            attribution.address = SenderPart.address(localPart: author.localPart, domain: host.name)
        }
        if !isForwarded { attribution.origin = message.origin }
        if actions.contains(where: { $0 != .accept && $0 != .tag }) { activity.stopped = 1 }
        count(message, newRecipients: result.newRecipients, marks)
        findEvidence(in: message, result: result, score: score, marks)
    }

    var isClearSpam: Bool { evidence.contains(where: \.isClear) }

    private mutating func count(_ message: ExaminedMessage, newRecipients: [Int], _ marks: HostWatch.Marks) {
        let (context, recipients) = (message.context, message.context.recipients)
        (activity.messages, activity.recipients) = (1, recipients.count)
        activity.ownRecipients = recipients.count { marks.isOwn($0.domain) }
        activity.newRecipients = newRecipients.count { !marks.isOwn(recipients[$0].domain) }
        if message.isBulk { activity.bulkRecipients = activity.outsideRecipients }
        if let name = context.helloName { activity.helloNames.insert(Self.hash(domain: name)) }
        if !isForwarded, let domain = context.reversePath?.mailbox?.domain {
            activity.senderDomains.insert(Self.hash(domain: domain.name))
        }
        if context.account != nil, let client = context.client {
            activity.networks.insert(Activity.hash(client.masked(to: client.isV4 ? 16 : 32).octets))
            if let country = marks.countries?.country(of: client) { activity.countries = [country] }
        }
    }

    private mutating func findEvidence(
        in message: ExaminedMessage, result: CheckResult, score: Double, _ marks: HostWatch.Marks
    ) {
        let context = message.context
        if let virus = result.findings.first(where: { $0.hardReason == .virus && !$0.isWatched }) {
            // The points of the virus are in the score, so the message is not spam as well.
            let files = message.view.fileDigests().sorted { $0.key < $1.key }.flatMap(\.value)
            activity.viruses = 1
            add(
                Evidence(.virus, item: Activity.hash(files.isEmpty ? Array(virus.name.utf8) : files)),
                of: message)
            return
        }
        if !marks.traps.isEmpty, context.reversePath != .null,
            let trap = context.recipients.map({ $0.description.lowercased() }).first(
                where: marks.traps.contains)
        {
            activity.traps = 1
            add(Evidence(.trap, item: Activity.hash(trap)), of: message)
        }
        let grade = SpamGrade(
            score: score, findings: result.findings, threshold: marks.spamPoints,
            isStopped: activity.stopped > 0)
        guard grade > .none, !isForwarded, !message.isReport else { return }
        activity.spam = 1
        // Alarms can look like spam. They harm nobody outside.
        guard activity.outsideRecipients > 0 else { return }
        let template = message.template?.fingerprint.description
        var spam = Evidence(.spam, item: Activity.hash(template ?? ""))
        (spam.template, spam.isClear) = (template, grade == .clear)
        add(spam, of: message)
    }

    private mutating func add(_ fact: Evidence, of message: ExaminedMessage) {
        var fact = fact.attributed(to: attribution)
        let recipients = message.context.recipients.map { $0.description.lowercased() }.sorted().joined()
        fact.recipients = Activity.hash(recipients)
        fact.message = Activity.hash(recipients + (message.view.subject ?? ""))
        fact.isStopped = activity.stopped > 0
        evidence.append(fact)
    }

    /// `web07.corp.example` and `corp.example` are one name.
    fileprivate static func hash(domain: String) -> UInt32 {
        Activity.hash(HostName(domain).registrableDomain)
    }
}

extension Evidence {
    func attributed(to attribution: Attribution) -> Evidence {
        var fact = self
        (fact.address, fact.origin) = (attribution.address, attribution.origin)
        fact.domain = Observation.hash(domain: String(attribution.address?.split(separator: "@").last ?? ""))
        return fact
    }
}

extension ExaminedMessage {
    /// Exchange adds these when it forwards. An inbox rule writes a new message, which has no Received field.
    private static let exchangeMarks = ["x-ms-exchange-inbox-rules-loop", "x-ms-exchange-forwardingloop"]
    private static let forwardingMarks = ["resent-from", "delivered-to", "x-sieve-redirected-from"]
    /// cPanel's field names the site and the path. PHP's own names the user and the file.
    private static let scriptFields = ["x-php-script", "x-php-originating-script"]
    private static let loginFields = ["x-authenticated-user", "x-authenticated-id", "x-authuser"]
    /// Postfix writes it with `smtpd_sasl_authenticated_header`.
    private static let loginComment = "(Authenticated sender: "

    /// The script or login that the client names as the source of the message.
    fileprivate var origin: String? {
        func word(in names: [String]) -> String? {
            names.lazy.compactMap { view.field($0)?.text.split(whereSeparator: \.isWhitespace).first }.first
                .map { String($0) }
        }
        if let script = word(in: Self.scriptFields) { return SenderPart.Origin.script.named(script) }
        if let received = view.field("received")?.text,
            let comment = received.firstRange(of: Self.loginComment)
        {
            return SenderPart.Origin.login.named(
                received[comment.upperBound...].prefix { $0 != ")" }.lowercased())
        }
        return word(in: Self.loginFields).map { SenderPart.Origin.login.named($0.lowercased()) }
    }

    /// The client has received the message itself, as a mail server does.
    var isRelayed: Bool {
        guard let name = context.helloName else { return false }
        return view.newestHop?.by?.lowercased() == name.lowercased()
    }

    /// A mailbox server forwards or returns mail. The spam that one user gets must not stop that server.
    fileprivate func isForwarded(_ marks: HostWatch.Marks) -> Bool {
        if context.reversePath == .null,
            view.field("content-type")?.text.lowercased().contains("multipart/report") == true
        {
            return true
        }
        if view.fields.contains(where: { Self.exchangeMarks.contains($0.name) }) { return true }
        guard view.field("received") != nil else { return false }
        let sender = context.reversePath?.mailbox
        let name = sender?.localPart.lowercased() ?? ""
        if name.hasPrefix("srs0") || name.hasPrefix("srs1")
            || view.fields.contains(where: { Self.forwardingMarks.contains($0.name) })
        {
            return true
        }
        // An alias leaves no mark, but the client received a stranger's message for one of our addresses.
        guard let sender, !marks.isOwn(sender.domain),
            let domain = view.newestHop?.recipient?.split(separator: "@").last
        else { return false }
        return marks.isOwn(Domain(domain)) && !context.recipients.contains { $0.domain == Domain(domain) }
    }

    /// To an abuse desk.
    fileprivate var isReport: Bool {
        context.recipients.allSatisfy { ["abuse", "postmaster"].contains($0.localPart.lowercased()) }
    }

    /// Nil without a text. A short text is repeated until it is long enough.
    fileprivate var template: TextSketch? {
        let words = MessageFeatures(view, context: context).wordHashes
        guard !words.isEmpty else { return nil }
        return TextSketch(
            wordHashes: (0..<max(words.count, TextSketch.wordsLeast)).map { words[$0 % words.count] })
    }
}
