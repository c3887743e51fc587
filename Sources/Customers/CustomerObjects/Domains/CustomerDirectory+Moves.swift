package import MailValues
package import QueueEngine

/// What follows a domain that has moved with `sameCustomer`. Nothing is copied, so it applies from the moment of the move.
extension CustomerDirectory {
    private struct Moves {
        /// By the present owner.
        var formerOwners: [String?: Set<Tenure>] = [:]
        var formerTenants: Set<Substring> = []
    }

    /// Nil if no domain has moved.
    private var moves: Moves? {
        derived(from: .movedDomains) { items in
            items.map(\.record).reduce(into: Moves()) { moves, domain in
                let others = domain.formerOwners.filter { $0.tenant != domain.tenant ?? "" }
                moves.formerOwners[domain.tenant, default: []].formUnion(others)
                moves.formerTenants.formUnion(others.map(\.tenant))
            }
        }
    }

    package func hasMovedDomains(to tenant: String) -> Bool { moves?.formerOwners[tenant] != nil }

    package func hasMovedDomains(from tenant: String) -> Bool {
        moves?.formerTenants.contains(tenant[...]) == true
    }

    /// The other owners whose suppressions apply to an owner's mail, each with the time in which the name was theirs.
    ///
    /// The provider sends for many. So a move to or from it counts only for senders in the moved domain.
    package func formerOwners(
        ofMailOf tenant: String?, from domain: Domain?
    ) -> [(tenant: String?, period: ClosedRange<Timestamp>)] {
        guard let all = moves?.formerOwners[tenant] else { return [] }
        var owners: Set<Tenure> = tenant == nil ? [] : all.filter { !$0.tenant.isEmpty }
        if owners.count < all.count, let item = domain.flatMap({ item(of: $0) }), item.record.tenant == tenant
        {
            owners.formUnion(all.intersection(item.record.formerOwners))
        }
        return owners.map(withPeriod)
    }

    /// The same for any sender.
    package func formerOwners(of tenant: String?) -> [(tenant: String?, period: ClosedRange<Timestamp>)] {
        (moves?.formerOwners[tenant] ?? []).map(withPeriod)
    }

    private func withPeriod(_ owner: Tenure) -> (tenant: String?, period: ClosedRange<Timestamp>) {
        (owner.tenant.isEmpty ? nil : String(owner.tenant), period(of: owner))
    }

    /// The message as if the tenant had got it, with only the recipients of its moved domains. Nil if there are none.
    ///
    /// The recipients keep their indices. The result must not be stored.
    package func part(of envelope: Envelope, movedTo tenant: String) -> Envelope? {
        let (former, present) = (envelope.keeper, MailOwner.tenant(tenant))
        guard former != present, hasMovedDomains(to: tenant) else { return nil }
        func hasMoved(_ address: Mailbox?, _ owner: MailOwner?) -> Bool {
            guard owner == former, let address, let domain = record(of: address.domain),
                domain.tenant == tenant
            else { return false }
            let time = envelope.firstID.time
            return domain.createdAt <= time
                && domain.formerOwners.contains {
                    $0.tenant == former.tenant ?? "" && period(of: $0).contains(time)
                }
        }
        var part = envelope
        part.keeper = present
        for (index, path) in envelope.paths.enumerated() {
            let sends = former != .provider && hasMoved(envelope.reversePath.mailbox, path.sender)
            let steps = path.steps.map {
                hasMoved($0.address, $0.owner) ? .init($0.address, owner: present) : $0
            }
            part.recipients[index].approach = .init(
                sender: sends ? present : path.sender, aliases: steps.dropLast(), receiver: steps.last?.owner)
            if !sends, steps == Array(path.steps) { part.recipients[index].progress.state = .deleted }
        }
        return part.recipients.contains { $0.progress.state == .waiting } ? part : nil
    }

    /// Leaves out earlier and later tenants of the name, as far as they are known.
    private func period(of tenure: Tenure) -> ClosedRange<Timestamp> {
        var (first, last) = (Timestamp(milliseconds: 0), Timestamp(milliseconds: .max))
        guard let added = tenure.addedAt.map({ Timestamp(milliseconds: $0) }) else { return first...last }
        let name = String(tenure.tenant)
        if let removal = lastRemoval(name), removal <= added { first = removal }
        if let next = start(ofTenant: name), next > added { last = next }
        return first...last
    }
}

extension CustomerDirectory.Group {
    static let movedDomains = index(DomainMove.ownersField, kind: ObjectKind.domain.rawValue)
}

extension ObjectRecord {
    /// The earlier owners of a domain that were the same customer.
    var formerOwners: [Tenure] {
        guard key.kind == ObjectKind.domain.rawValue else { return [] }
        return fields { $0 == DomainMove.ownersField }.list(DomainMove.ownersField).map { Tenure($0) }
    }
}
