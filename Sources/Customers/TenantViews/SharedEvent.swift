import AdminProtocol
import MailValues
import QueueEngine

/// One tenant's part of an event that has several owners. A field that is not listed here stays hidden.
struct SharedEvent {
    private static let commonFields = [
        "from", "size", "message_id", "subject", "header_from", "attempt", "age_ms", "class", "operation",
        "recoverable_until", Explanation.memberField,
    ]
    private static let clientFields = [
        "session", "listener", "client", "client_name", "hello", "account", "metadata", "right", "direction",
        "authentication", "pool", "verp", "tls_required", "signed_with", "repaired_line_ends", "report",
        "copy_of", "mailing", "mailing_kind", "expires", "priority",
    ]
    private static let nextHopFields = [
        "host", "address", "source", "tls_policy", "reused", "changes", "sealed_with", "recipients",
    ]

    private let whole: EventRecord
    private let paths: [EventPath]
    private let tenant: String
    private let position: Position

    init?(_ whole: EventRecord, _ paths: [EventPath], keeper: MailOwner?, for tenant: String) {
        // The sender gets a bounce for each target that fails, and a quarantine lists each stored message.
        let withRepeats =
            ["bounce", "expiration"].contains(whole.kind)
            || keeper?.tenant == tenant && whole.fields["held_by"] == .text("quarantine")
        guard let position = Position(of: tenant, on: paths, keeper: keeper, withRepeats: withRepeats) else {
            return nil
        }
        (self.whole, self.paths, self.tenant, self.position) = (whole, paths, tenant, position)
    }

    func view(outgoingCount: Int) -> EventRecord? {
        var view = EventRecord(at: whole.at, kind: whole.kind, id: whole.id)
        view.fields = ["tenant": .text(tenant), "side": .text(position.sends ? "sender" : "receiver")]
        copy(Self.commonFields, to: &view)
        if position.isFirst { copy(Self.clientFields, to: &view) }
        if position.isLast { copy(Self.nextHopFields, to: &view) }
        switch whole.kind {
        case "reception":
            if whole.fields["listener"] == .text("quarantine") {
                guard position.knowsOfStop else { return nil }
                copy(["listener", "copy_of"], to: &view)
            }
            if !position.isLast {
                view.fields["recipients"] = .number(Int64(max(outgoingCount, position.recipients.count)))
            }
            addIntake(to: &view)
        case "rejection": addIntake(to: &view)
        case "delivery", "deferral", "bounce", "expiration": addExchange(to: &view, isOwn: position.isLast)
        case "hold", "release", "deletion", "amendment": return withOperation(view)
        case "dsn" where position.isFirst: copy(["to", "rcpt_to"], to: &view)
        case "handover": break
        default: return nil
        }
        return view
    }

    private func copy(_ names: [String], to view: inout EventRecord) {
        for name in names { view.fields[name] = whole.fields[name] }
    }

    /// - Parameter isOwn: The other end of the connection is the tenant's client or next hop.
    private func addExchange(to view: inout EventRecord, isOwn: Bool) {
        let recipients = position.recipients
        view.fields["to"] = recipients.count == 1 ? .text(recipients[0]) : .list(recipients)
        view.set("rcpt_to", recipients)
        view.fields["reply"] = whole.fields["reply"].map { .text(Position.codes(of: $0.description)) }
        if isOwn { copy(["reply", "tls"], to: &view) }
    }

    private func addIntake(to view: inout EventRecord) {
        addExchange(to: &view, isOwn: position.isFirst)
        let recipients = position.recipients
        for name in ["to", "rcpt_to"] { view.set(name, Array(recipients.prefix(Envelope.recipientsInEvent))) }
        view.set("further_to", Array(recipients.dropFirst(Envelope.recipientsInEvent)))
        let aliased = position.ways.filter { $0.count > 1 }
        view.set("aliases", aliased.map { $0[0] }.distinct)
        view.set(
            "address_steps",
            aliased.prefix(Envelope.recipientsInEvent).map { "alias: " + $0.joined(separator: " -> ") }
                .distinct)
        if let holder = whole.fields["held_by"]?.description, let name = position.name(ofHolder: holder) {
            view.fields["held_by"] = .text(name)
            if name == holder { copy(["reason"], to: &view) }
        }
        guard position.decides else { return }
        copy(["score", "not_checked", "action", "watched_action"], to: &view)
        view.set("findings", whole.list("findings")?.map(ownFinding))
        view.set("decision", whole.list("decision")?.compactMap(ownStep).distinct)
    }

    /// Leaves out evidence that may name another owner's recipient or client.
    private func ownFinding(_ line: String) -> String {
        let client = position.isFirst ? [] : ["client", "client_name", "hello", "account"]
        let marks = client.compactMap { whole.fields[$0]?.description } + ["@"]
        return marks.contains { line.firstRange(of: $0) != nil } ? "\(line.prefix { $0 != ":" }): " : line
    }

    /// If the recipients have different results, each step of a decision begins with their addresses.
    private func ownStep(_ line: String) -> String? {
        guard let colon = line.firstRange(of: ": ") else { return nil }
        let (head, step) = (line[..<colon.lowerBound], line[colon.upperBound...])
        guard !step.contains("@") else { return nil }
        guard head.contains("@") else { return line }
        let own = Set(position.ways.joined())
        return head.split(separator: ", ").contains { own.contains(String($0)) } ? String(step) : nil
    }

    /// The author and the reason of a change may be another tenant's, unless it is about the own quarantine.
    private func withOperation(_ base: EventRecord) -> EventRecord? {
        var view = base
        let operation = whole.fields["operation"]?.description ?? ""
        guard operation.hasPrefix("quarantine") || ["discard", "suppress"].contains(operation) else {
            return position.knowsOfStop || ["hold", "retry", "bounce", "delete"].contains(operation)
                ? view : nil
        }
        guard position.decides else { return position.followsDecision ? view : nil }
        copy(["by", "via", "reason", "copies", "remaining"], to: &view)
        let targets = whole.list("to") ?? []
        let chosen = Position(
            of: tenant, on: paths.filter { targets.contains($0.target) }, keeper: nil, withRepeats: true)
        view.set("to", position.isLast ? targets : chosen?.recipients)
        return view
    }
}
