import AdminProtocol
import MailValues

extension ObjectOutline.Field {
    static let locked = Self(
        "locked", .flag, "The provider has disabled it, so its tenant cannot enable or remove it.", .provider)
}

/// A tenant cannot undo it if the provider disables an account, retires a key, or lets a token expire.
extension ChangeDraft {
    private static let lock = ObjectOutline.Field.locked.name

    /// Sets the lock in a change of the provider, and enforces it in a change of a tenant.
    func checkLock(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        guard let end = change.kind.endOfUse(fields) else { return }
        let before = old?.fields ?? [:]
        let formerEnd = old == nil ? end : change.kind.endOfUse(before) ?? end
        guard author.tenant == nil else {
            // With another secret in this object, the old secret could be added under a new name.
            let keepsSecret = ["digest", "privateKey"].allSatisfy { fields[$0] == before[$0] }
            if let old, end > formerEnd || !keepsSecret { try checkUnlocked([old]) }
            return
        }
        // An export has the locks itself, and a key that waits for its record was never in use.
        let isCopy = old == nil ? isRestored(change) : change.change.isImported == true
        let isDisabled = end <= stamp.changedAt.milliseconds && fields.text("use") != "next"
        let isLocked =
            change.change.body.fields[Self.lock] != nil
            ? fields.flag(Self.lock) : before.flag(Self.lock) || end < formerEnd || isDisabled && !isCopy
        fields[Self.lock] = isLocked && end != .max ? ["true"] : nil
    }

    func checkUnlocked(_ records: [ObjectRecord]) throws(AdminProblem) {
        guard author.tenant != nil, let record = records.first(where: { $0.fields.flag(Self.lock) }) else {
            return
        }
        guard record.kind != .mailing else {
            throw AdminProblem(
                .forbidden, "the provider has given the order for the mailing \(record.name)",
                advice: "ask the provider to remove it")
        }
        throw AdminProblem(
            .forbidden, "the provider has disabled the \(record.key.kind) \(record.name)",
            advice: "ask the provider to enable or remove it")
    }
}

extension ObjectKind {
    /// When the object stops working, in milliseconds since 1970. Nil for a kind that cannot be disabled.
    fileprivate func endOfUse(_ fields: ObjectRecord.Fields) -> Int64? {
        switch self {
        case .account: fields.flag("disabled") ? 0 : Int64.max
        case .key: fields.text("use") ?? "signs" == "signs" ? Int64.max : 0
        case .token: fields.text("expires").flatMap(Moment.init)?.timestamp.milliseconds ?? Int64.max
        case .tenant, .source, .domain, .entry, .webhook, .mailing: nil
        }
    }
}
