import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterService
import FilterValues
import HostProfiles
import Intake
package import MailValues
import MessageAnalysis
import NodeConfiguration
import QueueEngine
import RoutingPolicy
import Services
import Synchronization

/// Bounds the strangers that one sender reaches, whatever it writes (decision 51).
extension HostWatch {
    typealias Stranger = (index: Int, key: UInt64)

    /// While mail goes on to wait, the notices are repeated after this time.
    static let reminderInterval = Duration.seconds(86_400)

    /// The recipients that count against the sender's allowance. Empty for a declared bulk sender.
    func strangers(in message: ExaminedMessage, _ seen: Observation) -> [Stranger] {
        guard let mail = seen.strangerMail, !isDeclared(seen.sender) else { return [] }
        let (customer, now) = (seen.attribution.customer(tenant: message.context.tenant), context.clock())
        return seen.outsideRecipients.compactMap { index in
            let key = Contacts.key(message.context.recipients[index].addressText, of: customer)
            let standing = contacts.standing(of: key, now: now)
            return standing == .known || standing == .recent && mail.doubt == 0 ? nil : (index, key)
        }
    }

    /// Counts the strangers of a message. Returns those that are beyond the allowance.
    func limit(
        _ strangers: [Stranger], of message: ExaminedMessage, _ seen: Observation, actions: [FilterAction]
    ) -> RecipientHold? {
        guard let mail = seen.strangerMail, !strangers.isEmpty else { return nil }
        let (settings, tenant) = (state.withLock { $0.plan.settings }, message.context.tenant)
        // A tenant's quota is a declared volume.
        let least = max(settings.strangersLeast, tenant.flatMap(dailyQuota) ?? 0)
        let passing = strangers.filter { actions[$0.index] == .accept || actions[$0.index] == .tag }
        let (waiting, full) = book.inTurn {
            var payers = payers(for: seen.sender, tenant: tenant, least: least)
            let excess = count(mail, to: passing, for: &payers, isWatched: settings.mode != .on)
            payers.add(stopped: strangers.count - passing.count, of: mail)
            store(payers, after: mail)
            return (excess.waiting, payers.all.first { $0.sender == excess.full })
        }
        guard let full else { return nil }
        let subset = InsideSender.subset(.strangers, of: full.sender)
        let isGroup = full.sender.part == .newSenders(of: tenant)
        var reasons = full.allowance.reasons(for: mail, isGroup: isGroup)
        if message.isBulk, !message.hasOwnListFields(state.withLock { $0.plan.marks }) {
            reasons.append("it is no newsletter, because its list fields name another domain")
        }
        rule(onWaiting: subset, reasons, author: isGroup ? nil : seen.attribution.address)
        guard settings.mode == .on else { return nil }
        tellOfHold(seen, message, by: subset)
        let hold = Envelope.Hold(
            by: subset.holdOwner, reason: reasons.joined(separator: "; "), since: message.context.receivedAt)
        return RecipientHold(recipients: waiting, hold: hold)
    }

    private func isDeclared(_ sender: InsideSender) -> Bool {
        let now = context.clock()
        return state.withLock { state in
            state.plan.isExempt(sender)
                || !state.standings.isEmpty
                    && Self.deciders(of: sender).contains {
                        state.standings[$0]?.liftedUntil(now: now) != nil
                    }
        }
    }

    /// - Returns: the recipients that wait, and the sender whose allowance is used up.
    private func count(
        _ mail: StrangerMail, to strangers: [Stranger], for payers: inout StrangerPayers, isWatched: Bool
    ) -> (waiting: Set<Int>, full: InsideSender?) {
        let (now, key) = (context.clock(), payers.own.key)
        let isRemembered = payers.own.allowance.cost(of: mail).volume == StrangerMail.volumeOfStranger
        var room = Contacts.additionsMost - book.ownRecord(of: key, now: now).today(now: now).strangers
        var (waiting, full) = (Set<Int>(), InsideSender?.none)
        for stranger in strangers {
            full = full ?? payers.exhausted(by: mail)
            let waits = full != nil && !isWatched
            payers.add(mail, waitingFor: waits ? full : nil)
            if waits {
                waiting.insert(stranger.index)
            } else if room > 0, isRemembered {
                contacts.add(stranger.key, reachedBy: key, isDoubtful: mail.doubt > 0)
                room -= 1
            }
        }
        return (waiting, full)
    }

    private func payers(for sender: InsideSender, tenant: String?, least: Int) -> StrangerPayers {
        guard let part = sender.part else { return StrangerPayers(account(of: sender, least: least)) }
        let all = account(of: .part(.newSenders, of: sender.client), least: least)
        let least = max(least, all.allowance.inherited)
        var payers = StrangerPayers(account(of: sender, least: least))
        guard payers.own.isNewcomer else { return payers }
        if part.address != nil, part.origin != nil {
            let address = SenderPart(address: part.address, origin: nil)
            payers.address = account(of: .part(address, of: sender.client), least: least)
        }
        guard payers.address?.isNewcomer ?? true else { return payers }
        // A thief must not get a first week by making an old account look like a server.
        payers.limitsGroupVolume =
            all.allowance.hasFullWeek || allowance(of: sender.client)?.hasFullWeek == true
        payers.group = all
        if tenant != nil {
            payers.group = account(of: .part(.newSenders(of: tenant), of: sender.client), least: least)
            if book.records(of: all.key).isEmpty { store(all) }
        }
        return payers
    }

    private func account(of sender: InsideSender, least: Int) -> StrangerPayers.Account {
        let (key, now) = (StrangerBook.key(of: sender), context.clock())
        var records = book.records(of: key)
        if records.isEmpty, sender.isClient || sender.part == .newSenders {
            var first = StrangerRecord(now: now)
            first.past.formerPeak = habits(of: sender.client)?.usual(now: now)?.recipients ?? 0
            records = [first]
        }
        let (decidedAt, own) = state.withLock { state in
            let decisions = Self.deciders(of: sender).compactMap { state.standings[$0]?.decision }
            return (
                decisions.compactMap { $0.endedAt?.timestamp }.max(),
                state.standings[.subset(.strangers, of: sender)]?.decision
            )
        }
        let allowance = StrangerAllowance(
            records, least: least, decidedAt: decidedAt, raise: own?.raise, now: now)
        return .init(
            sender: sender, key: key, isNewcomer: !allowance.hasPast && own == nil, allowance: allowance)
    }

    private func store(_ payers: StrangerPayers, after mail: StrangerMail) {
        var payers = payers
        payers.own.allowance.note(mail)
        payers.address?.allowance.note(mail)
        payers.all.forEach(store)
        // Each member could admit the rest of the allowance before the next round.
        let own = payers.own.allowance
        if mail.doubt > 0 {
            book.table.push()
        } else if own.used * 4 > own.limit {
            let rest = (own.limit - own.used) * StrangerMail.volumeOfStranger
            book.table.push(afterUsing: payers.own.added.volume, ofLimit: payers.own.key, rest: rest)
        }
    }

    private func store(_ account: StrangerPayers.Account) {
        book.add(account.added, to: account.key, adopting: account.allowance, now: context.clock())
    }

    /// The senders whose release or lift applies to this one's allowance.
    private static func deciders(of sender: InsideSender) -> [InsideSender] {
        var all = [.subset(.strangers, of: sender), sender]
        guard let part = sender.part else { return all }
        if part.address != nil, part.origin != nil {
            all.append(.part(SenderPart(address: part.address, origin: nil), of: sender.client))
        }
        return all + [sender.client]
    }

    /// Nil if the sender has not written to strangers.
    func allowance(of sender: InsideSender) -> StrangerAllowance? {
        guard let stored = book.records(of: StrangerBook.key(of: sender)).map(\.least).max() else {
            return nil
        }
        return account(of: sender, least: max(stored, state.withLock { $0.plan.settings.strangersLeast }))
            .allowance
    }

    /// The ruling stays until the operator has decided about the waiting mail.
    private func rule(onWaiting subset: InsideSender, _ reasons: [String], author: String?) {
        let now = context.clock()
        let ruling: Ruling? = state.withLock { state in
            if let current = state.current(subset, now: now),
                now - current.at.timestamp < Self.reminderInterval
            {
                return nil
            }
            var ruling = rule(.hold, about: subset, reasons: reasons, until: nil, &state, now: now)
            ruling.author = author
            state.add(ruling, about: subset)
            return ruling
        }
        if let ruling { issue(ruling) }
    }

    // MARK: Contacts

    /// The author of good incoming mail is no stranger to those who get it.
    func rememberAuthor(of message: ExaminedMessage, result: CheckResult, actions: [FilterAction]) {
        guard !result.isProbablyForged, let author = message.view.from.first, !message.isAutomatic else {
            return
        }
        let (mail, now) = (message.context, context.clock())
        for index in mail.recipients.indices.prefix(Self.customersOfAuthorMost)
        where actions[index] == .accept {
            let step = index < mail.paths.count ? mail.paths[index].steps[0] : nil
            let domain = (step?.address ?? mail.recipients[index]).domain
            contacts.add(
                author: author.address, of: .init(tenant: step?.owner?.tenant, domain: domain.name), now: now)
        }
    }

    private static let customersOfAuthorMost = 20

    /// A recipient does not exist, or has complained.
    ///
    /// - Parameter senders: the envelope sender and the address in From.
    package func objected(
        _ recipient: Mailbox, toMailFrom senders: [String], tenant: String?, isComplaint: Bool
    ) {
        let (address, now) = (recipient.addressText, context.clock())
        for sender in senders {
            let customer = Contacts.Customer(tenant: tenant, domain: sender.split(separator: "@").last ?? "")
            guard
                let key = contacts.takeObjection(
                    of: Contacts.key(address, of: customer), isComplaint: isComplaint)
            else { continue }
            var counts = StrangerRecord.Counts()
            if isComplaint { counts.complaints = 1 } else { counts.deadAddresses = 1 }
            return book.inTurn {
                let records = book.records(of: key)
                let allowance = StrangerAllowance(records, least: records.map(\.least).max() ?? 0, now: now)
                book.add(counts, to: key, adopting: allowance, now: now)
            }
        }
    }
}

extension StrangerAllowance {
    fileprivate func reasons(for mail: StrangerMail, isGroup: Bool) -> [String] {
        guard !isGroup else {
            return ["new senders have written to \(used) strangers in 24 hours"] + evidence
        }
        return ["\(used) strangers in 24 hours; the allowance is \(limit(for: mail))"] + evidence
            + (isUnusual(network: mail.network) ? ["a login from an unusual network"] : [])
    }
}

extension Attribution {
    fileprivate func customer(tenant: String?) -> Contacts.Customer {
        Contacts.Customer(tenant: tenant, domain: address?.split(separator: "@").last ?? "")
    }
}
