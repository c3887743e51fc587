import MailValues

/// When each unproved domain, and each key that waits for its record, is looked up next. The wait doubles after each lookup.
struct ProofSchedule {
    /// A script can publish the record in this time. Resolvers would remember that it was missing.
    static let waitFirst = Duration.seconds(2)
    /// The longest wait is four and a half hours.
    static let doublingsMost = 13

    private struct Entry {
        let name: String
        let ticket: Int
        let due: Timestamp
    }

    /// One queue for each length of wait, so each is in the order of its times.
    private var queues = [ArraySlice<Entry>](repeating: [], count: doublingsMost + 1)
    /// Due for their first lookup. The newest goes first, so that it need not wait for a large import.
    private var new: [Entry] = []
    /// An entry with another ticket is outdated.
    private var tickets: [String: Int] = [:]
    private var lastTicket = 0

    /// Nil if no domain waits.
    var nextDue: Timestamp? {
        tickets.isEmpty ? nil : new.last?.due ?? queues.compactMap(\.first?.due).min()
    }

    /// A known domain begins again with the shortest wait.
    mutating func add(_ name: String, now: Timestamp) {
        lastTicket += 1
        tickets[name] = lastTicket
        queues[0].append(Entry(name: name, ticket: lastTicket, due: now + Self.waitFirst))
    }

    mutating func remove(_ name: String) {
        if tickets.removeValue(forKey: name) != nil, tickets.isEmpty { self = ProofSchedule() }
    }

    /// Returns the domains that are due, and schedules their next lookup.
    mutating func take(atMost limit: Int, now: Timestamp) -> [String] {
        while let entry = popDue(0, now) { new.append(entry) }
        var names: [String] = []
        for level in queues.indices {
            let next = min(level + 1, Self.doublingsMost)
            while names.count < limit, let entry = level == 0 ? new.popLast() : popDue(level, now) {
                guard tickets[entry.name] == entry.ticket else { continue }
                names.append(entry.name)
                queues[next].append(
                    Entry(name: entry.name, ticket: entry.ticket, due: now + Self.waitFirst * (1 << next)))
            }
        }
        return names
    }

    private mutating func popDue(_ level: Int, _ now: Timestamp) -> Entry? {
        guard let first = queues[level].first, first.due <= now else { return nil }
        return queues[level].popFirst()
    }
}
