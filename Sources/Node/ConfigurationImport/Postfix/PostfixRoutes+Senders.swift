/// The section `sender-routes`. It has each route that differs if Postfix looks it up for a certain sender.
extension PostfixRoutes {
    static let senderRelays = "sender_dependent_relayhost_maps"
    static let senderTransports = "sender_dependent_default_transport_maps"
    static let senderLogins = "smtp_sender_dependent_authentication"

    static func dependsOnSenders(_ parameters: PostfixParameters) -> Bool {
        !parameters[senderRelays].isEmpty || !parameters[senderTransports].isEmpty
            || parameters.isOn(senderLogins)
    }

    /// The entry of a table for the sender whose routes are being read.
    func entryOfSender(in parameter: String) -> PostfixTable.Entry? {
        let entry = sender.flatMap { source.entry(in: parameter, for: source.lookupKeys(of: $0)) }
        return entry?.value.lowercased() == "dunno" ? nil : entry
    }

    /// - Parameter common: the routes of all other senders.
    mutating func senderRoutes(for patterns: [String], common: [YAMLEntry]) -> [YAMLEntry] {
        let common = Dictionary(common.map { ($0.key, $0.value) }) { first, _ in first }
        var rules: [(senders: [String], routes: [YAMLEntry])] = []
        var positions: [[YAMLEntry]: Int] = [:]
        let senders = senders()
        guard senders.count * (patterns.count + 1) <= ImportLimits.senderRoutes else {
            source.leaveOut(
                Self.senderRelays, "senders and domains give more than \(ImportLimits.senderRoutes) routes")
            return []
        }
        for sender in senders {
            self.sender = sender
            let general = entry(for: "*").value
            let special = patterns.map { entry(for: $0) }.filter { $0.value != common[$0.key] ?? general }
            let routes = [YAMLEntry("route", value: general), YAMLEntry("routes", special)]
            if positions[routes] == nil {
                positions[routes] = rules.count
                rules.append(([], routes))
            }
            rules[positions[routes, default: 0]].senders.append(sender)
        }
        sender = nil
        if !rules.isEmpty {
            source.report(
                ifSet: Self.senderRelays, Self.senderTransports, Self.senderLogins, as: .taken,
                "`sender-routes`; they apply only to clients that may relay")
        }
        return zip(1..., rules).map {
            YAMLEntry("senders-\($0)", [YAMLEntry("senders", list: $1.senders)] + $1.routes)
        }
    }

    private func senders() -> [String] {
        var senders: [String] = []
        for parameter in [Self.senderRelays, Self.senderTransports] {
            let (entries, obstacle) = source.entries(of: parameter)
            if let obstacle { source.leaveOut(parameter, obstacle.description) }
            for entry in entries {
                if entry.key == "<>" || entry.key.addressPattern == entry.key {
                    senders.append(entry.key)
                } else {
                    source.leaveOut(parameter, "a key is not an address, `@domain` or `<>`", at: entry.place)
                }
            }
        }
        if source.parameters.isOn(Self.senderLogins) {
            senders += passwords.entries.map(\.key).filter { $0.addressPattern == $0 }
        }
        return senders.withoutRepeats
    }
}
