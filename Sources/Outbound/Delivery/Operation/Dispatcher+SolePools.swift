package import MailValues
import SourceAddresses

extension Dispatcher {
    /// As `poolsOnlyHere`, for each other member that accepts mail.
    package var poolsOnlyAtMembers: [NodeID: [String]] {
        let (own, members) = state.withLock { ($0.sources.settings.pools, $0.sources.members) }
        var found: [NodeID: [String]] = [:]
        for (name, holders) in members.pools where holders.count == 1 && own[name]?.weights.isEmpty != false {
            for member in holders.keys { found[member, default: []].append(name) }
        }
        return found.mapValues { $0.sorted() }
    }
}
