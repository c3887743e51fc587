import AdminProtocol
import FoundationEssentials
import MailValues
package import QueueEngine
import Telemetry

/// A line of a message's history, and what each tenant sees of it. Search, history, webhooks and usage all use that view.
package struct MessageEvent {
    /// These name their own paths, or else belong to one tenant.
    private static let completeKinds: [EventKind?] = [
        .delivery, .deferral, .bounce, .expiration, .feedback, .asyncBounce,
    ]

    private let line: [UInt8]
    /// Nil if the line has nothing to hide. Most lines are therefore never decoded.
    private let record: EventRecord?
    private let isHidden: Bool
    private let tenant: String?
    /// Nil if the message has only one owner.
    private let paths: [EventPath]?
    private let keeper: MailOwner?

    /// - Parameter reception: The message's first event. It names the owners for those that do not, such as a hold.
    package init(_ line: [UInt8], after reception: MessageEvent? = nil) {
        func has(_ name: StaticString) -> Bool { EventLine.value(name, in: line) != nil }
        let kind = EventLine.kind(of: line)
        let inherited = Self.completeKinds.contains(kind) ? nil : reception?.paths
        let isBounceOrder =
            !Self.completeKinds.contains(kind) && kind != .reception
            && EventLine.value("operation", in: line) == "bounce"
        let isDecoded =
            inherited != nil || isBounceOrder || has("paths")
            || kind == .reception && (has("counts") || has("address_steps"))
        let record = isDecoded ? try? JSONDecoder().decode(EventRecord.self, from: Data(line)) : nil
        let own = record?.list("paths")?.compactMap { EventPath($0) }
        let named = EventLine.value("tenant", in: line)
        (self.line, self.record, tenant) = (line, record, named ?? reception?.tenant)
        isHidden = isDecoded && record == nil || named == nil && has("archive_copy")
        paths = own ?? inherited
        keeper =
            record?.fields["judged_for"].flatMap { MailOwner(eventName: $0.description) } ?? reception?.keeper
    }

    /// A quick test for a search, which reads the lines of all tenants.
    package static func mayConcern(_ tenant: String, _ line: UnsafeRawBufferPointer) -> Bool {
        EventLine.value("tenant", in: line) == tenant
            || EventLine.value("paths", in: line) != nil
                && line.firstRange(of: Array("\(tenant):".utf8)) != nil
    }

    /// The tenants that may have a view.
    package var tenants: [String] {
        paths?.flatMap(\.legs).compactMap(\.owner.tenant).distinct ?? tenant.map { [$0] } ?? []
    }

    /// Nil unless it is the reception of a message with aliases or several owners.
    package var counts: [TenantCount]? { record?.list("counts")?.compactMap { TenantCount($0) } }

    /// The line as the tenant sees it; nil if it does not see the event.
    package func view(for name: String) -> [UInt8]? {
        guard !isHidden, paths != nil || name == tenant else { return nil }
        guard var record else { return line }
        if let paths {
            let count = counts?.first { $0.tenant == name }?.sentRecipients ?? 0
            return SharedEvent(record, paths, keeper: keeper, for: name)?.view(outgoingCount: count)?.line
        }
        record.fields["counts"] = nil
        // The bounce hides the provider's reason from the sender, so the sender's history does too.
        if record.fields["operation"] == .text("bounce") { record.fields["reason"] = nil }
        record.set("address_steps", record.list("address_steps")?.filter { !$0.namesArchive })
        return record.line
    }
}

extension String {
    /// Whether it is the address step of an archive rule.
    fileprivate var namesArchive: Bool { firstRange(of: ": copy to ") != nil }
}
