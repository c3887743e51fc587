import AdminProtocol
import RoutingPolicy

/// A domain while the rows of a panel's tables are added to it.
struct PanelDomain {
    /// The key of the catch-all in `aliases`.
    static let catchAll = ""

    let name: String
    let place: ImportedObject.Place
    let isNew: Bool
    /// Without the addresses.
    var body: ObjectBody
    var recipients: Set<String> = []
    var inactiveMailboxes: Set<String> = []
    /// Full addresses by local part.
    var aliases: [String: [String]] = [:]
    /// The rows of the aliases that the tables have set.
    var aliasPlaces: [String: ImportedObject.Place] = [:]

    init(_ name: String, existing: ObjectBody?, at place: ImportedObject.Place) {
        (self.name, self.place, isNew) = (name, place, existing == nil)
        body = existing ?? ObjectBody(["name": .text(name), "version": .number(0)])
        func local(_ text: String) -> String {
            text[..<(text.lastIndex(of: "@") ?? text.endIndex)].lowercased()
        }
        func full(_ text: String) -> String { text.contains("@") ? text : "\(text)@\(name)" }
        if case .list(let names)? = body.fields.removeValue(forKey: "recipients") {
            recipients = Set(names.map(local))
        }
        if case .list(let targets)? = body.fields.removeValue(forKey: "catchAll") {
            aliases[Self.catchAll] = targets.map(full)
        }
        if case .table(let rows)? = body.fields.removeValue(forKey: "aliases") {
            for (key, targets) in rows { aliases[local(key)] = Self.words(of: targets).map(full) }
        }
    }

    /// mysql writes a line break as `\n`.
    static func words(of cell: String) -> [String] {
        let text = cell.contains("\\") ? cell.replacing("\\n", with: " ").replacing("\\r", with: " ") : cell
        return text.split { $0 == "," || $0 == ";" || $0.isWhitespace }.map(String.init)
    }

    var isAlias: Bool { body.fields["aliasOf"] != nil }

    /// Whether `recipients` decides which mailboxes exist.
    var isListed: Bool {
        body.text("accepts") ?? "listed" == "listed"
            && ["aliasOf", "verify", "verifyAt", "ldap", "http"].allSatisfy { body.fields[$0] == nil }
    }

    /// Removes the targets in this domain that do not exist, and returns a warning for each.
    mutating func removeDeadTargets() -> [String] {
        guard !isAlias else {
            for key in inactiveMailboxes { aliases[key]?.removeAll { [name] in $0 == "\(key)@\(name)" } }
            aliases = aliases.filter { !$0.value.isEmpty }
            return []
        }
        // PostfixAdmin and mailcow give each mailbox an alias to itself.
        aliases = aliases.filter { key, targets in
            targets != ["\(key)@\(name)"]
                || isListed && !recipients.contains(key) && !inactiveMailboxes.contains(key)
        }
        // A stored domain without a list has the mailboxes that its aliases name.
        guard isListed, isNew || !recipients.isEmpty || !inactiveMailboxes.isEmpty else { return [] }
        let (listed, suffix) = (RecipientSet(Array(recipients)), "@" + name)
        var (warnings, count) = ([String](), Int.max)
        while aliases.count < count {
            count = aliases.count
            for (key, targets) in aliases {
                let dead = targets.filter {
                    let local = $0.dropLast(suffix.count).lowercased()
                    return $0.hasSuffix(suffix) && listed.match(local) == .none
                        && (local == key || aliases[local] == nil)
                }
                warnings += dead.map {
                    "\(aliasPlaces[key] ?? place): \(key)\(suffix) loses the target \($0), which is no active mailbox"
                }
                aliases[key] = dead.count == targets.count ? nil : targets.filter { !dead.contains($0) }
            }
        }
        return warnings.sorted()
    }

    var object: ImportedObject {
        var (body, aliases) = (body, aliases)
        body.fields["kind"] = .text(ObjectKind.domain.rawValue)
        body.fields["catchAll"] = aliases.removeValue(forKey: Self.catchAll).map(ObjectBody.Value.list)
        if isAlias {
            // An alias domain has no list. An alias to itself keeps the mail of a mailbox in the domain.
            for key in recipients where aliases[key] == nil { aliases[key] = ["\(key)@\(name)"] }
        } else if !recipients.isEmpty {
            body.fields["recipients"] = .list(recipients.sorted())
        }
        if !aliases.isEmpty {
            body.fields["aliases"] = .table(aliases.mapValues { $0.joined(separator: ",") })
        }
        body.dropRepeatedProof()
        return ImportedObject(body, at: place)
    }
}
