package import MailValues

/// Applies block entries, suppression, suspension and quota to the paths of one address.
package struct PathChecks {
    /// A place at which the message is outgoing mail.
    private struct Exit {
        let owner: MailOwner
        let sender: ReversePath
        /// The index of the last step that the owner can see.
        let step: Int
    }

    private let policy: RelayPolicy
    private let sender: ReversePath
    private let context: RecipientContext
    package private(set) var acceptance: Acceptance
    /// Set if the client must not send to this address at all.
    package private(set) var refusal: Reply?
    /// What the client may read about a stop. It counts only if all paths are stopped.
    private var replyToStops: Reply?

    /// For paths that were resolved earlier, or for an address that a milter has added. They keep their indices.
    package init(
        _ paths: [RecipientPath], sender: ReversePath, _ context: RecipientContext, _ policy: RelayPolicy
    ) {
        self.init(Acceptance(paths: paths), sender: sender, context, policy, mergesTargets: false)
    }

    init(
        _ resolved: Acceptance, sender: ReversePath, _ context: RecipientContext, _ policy: RelayPolicy,
        mergesTargets: Bool = true
    ) {
        (self.policy, self.sender, self.context, acceptance) = (policy, sender, context, resolved)
        for (index, path) in resolved.paths.enumerated() {
            if policy.hasCustomers, path.sender != nil { checkBlocks(path, index) }
            if acceptance.stops[index] == nil { checkSuppression(path, index) }
        }
        if policy.hasCustomers { checkTenants() }
        if mergesTargets, resolved.paths.count > 1 { keepBestPaths() }
        guard let open = acceptance.paths.indices.first(where: { acceptance.stops[$0] == nil }) else {
            refusal = refusal ?? replyToStops
            return
        }
        if refusal == nil, policy.hasCustomers { refusal = ask(.queueShare(acceptance.paths[open])) }
    }

    /// The filter applies the entries to a stranger, because an allow entry for its From address can override a block.
    private mutating func checkBlocks(_ path: RecipientPath, _ index: Int) {
        for step in path.steps.drop(while: { $0.owner == path.sender }) {
            guard let owner = step.owner, owner != .provider,
                let reply = ask(.block(sender, to: step.address))
            else { continue }
            return stop(index, .blocked, by: owner, reply)
        }
    }

    private mutating func checkSuppression(_ path: RecipientPath, _ index: Int) {
        guard context.facts != nil else { return }
        if let owner = path.sender,
            let reply = ask(.suppression(path.written, sender: sender, tenant: owner.tenant)), !spares(reply)
        {
            guard !reply.isTransient else { return refusal = reply }
            acceptance.stops[index] = PathStop(cause: .suppressedRecipient, owner: owner)
            if !context.dropsSuppressed { replyToStops = replyToStops ?? reply }
            return
        }
        guard path.steps.count > 1, !policy.readsRole(path.target) else { return }
        for exit in exits(of: path) where exit.step > 0 {
            let address = path.steps[exit.step].address
            if let reply = ask(.suppression(address, sender: exit.sender, tenant: exit.owner.tenant)),
                exit.owner != path.sender || !spares(reply)
            {
                return suppress(index, by: exit.owner, reply)
            }
        }
    }

    /// Only for the sender's own list: its declaration does not bind an owner that forwards the message.
    private mutating func spares(_ reply: Reply) -> Bool {
        guard context.mayBeTransactional, reply.cause == .suppression(sparesTransactional: true) else {
            return false
        }
        acceptance.needsTransactional = true
        return true
    }

    private mutating func suppress(_ index: Int, by owner: MailOwner, _ reply: Reply) {
        // A temporary reply means that the list could not be read.
        guard !reply.isTransient else { return refusal = reply }
        let isOwn = owner == acceptance.paths[index].sender
        stop(index, .suppressed, by: owner, isOwn ? reply : RelayPolicy.Replies.cannotReceive)
    }

    /// All that a tenant sends for this address must fit its quota. If not, some targets of a list would never get mail.
    private mutating func checkTenants() {
        var uses: [String: [(path: Int, step: Int)]] = [:]
        var tenants: [String] = []
        for (index, path) in acceptance.paths.enumerated() {
            for exit in exits(of: path) {
                guard let tenant = exit.owner.tenant else { continue }
                if uses[tenant] == nil { tenants.append(tenant) }
                uses[tenant, default: []].append((index, exit.step))
            }
        }
        for tenant in tenants {
            let open = uses[tenant, default: []].filter { acceptance.stops[$0.path] == nil }
            let count =
                open.count < 2 ? open.count : Set(open.map { acceptance.paths[$0.path].steps[$0.step] }).count
            guard count > 0 else { continue }
            guard
                let reply = ask(
                    .sending(tenant: tenant, pending: context.counts[tenant, default: 0] + count - 1))
            else {
                acceptance.counts[tenant] = count
                continue
            }
            if acceptance.paths[0].sender == .tenant(tenant) { refusal = reply }
            for use in open {
                stop(
                    use.path, reply.isTransient ? .overQuota : .suspended, by: .tenant(tenant),
                    RelayPolicy.Replies.cannotReceiveNow)
            }
        }
    }

    private func exits(of path: RecipientPath) -> [Exit] {
        let steps = path.steps
        var (exits, first) = ([Exit](), 0)
        if let owner = path.sender {
            first = steps.firstIndex { $0.owner != owner } ?? steps.count - 1
            exits.append(Exit(owner: owner, sender: sender, step: first))
        }
        for index in first..<steps.count - 1 {
            guard let owner = steps[index].owner, owner != steps[index + 1].owner else { continue }
            exits.append(Exit(owner: owner, sender: .mailbox(steps[index].address), step: index + 1))
        }
        return exits
    }

    private mutating func keepBestPaths() {
        let (paths, stops) = (acceptance.paths, acceptance.stops)
        (acceptance.paths, acceptance.stops) = ([], [:])
        for index in RelayPolicy.bestIndices(of: paths, stops: stops) {
            acceptance.stops[acceptance.paths.count] = stops[index]
            acceptance.paths.append(paths[index])
        }
    }

    private mutating func stop(_ index: Int, _ cause: PathStop.Cause, by owner: MailOwner, _ reply: Reply) {
        acceptance.stops[index] = PathStop(cause: cause, owner: owner)
        if replyToStops == nil || reply.isTransient { replyToStops = reply }
    }

    private func ask(_ check: PathCheck) -> Reply? { context.refusal(by: check, policy) }
}

extension RelayPolicy {
    /// The checks that the directory can answer. Nil for the others.
    package func refusal(by check: PathCheck) -> Reply? {
        switch check {
        case .sending(let tenant, let pending): refusal(ofTenant: tenant, pending: pending)
        case .block(let sender, let recipient): tenantBlocks(sender, to: recipient) ? Replies.blocked : nil
        case .suppression, .queueShare: nil
        }
    }
}
