/// Divides the connections for backlogs among the tenants. Nobody waits for one of them.
struct BacklogShares {
    private var free = WebhookService.Pool.backlog.requestsMost
    private var used: [Substring: Int] = [:]

    /// A tenant is refused when it uses as many as are free, so the one with the most is refused first.
    mutating func take(for tenant: Substring) -> Bool {
        guard used[tenant, default: 0] < free else { return false }
        used[tenant, default: 0] += 1
        free -= 1
        return true
    }

    mutating func release(for tenant: Substring) {
        used[tenant] = used[tenant].flatMap { $0 > 1 ? $0 - 1 : nil }
        free += 1
    }
}
