import MailValues
import Pacing
import QueueEngine

/// Lets large messages wait for the `TransferRoom`. They stay ready, but away from their site, so they open no connection.
extension DispatchState {
    func memoryObstacle(of slot: Slot) -> HostFailure? {
        guard transfers.waiting.contains(scheduler.domainIndex(slot)) else { return nil }
        let reply = Reply(451, EnhancedStatus(4, 4, 5), "The message waits behind other large messages")
        return HostFailure(reply: reply, host: nil, isLocalReply: true)
    }

    var entriesWaitingForMemory: Int {
        transfers.waiting.reduce(0) { $0 + (isSendable($1) ? scheduler.readyCount(of: $1) : 0) }
    }

    mutating func waitsForMemory(_ domain: DomainIndex) -> Bool {
        scheduler.isLarge(domain)
            && transfers.mustWait(
                domain, in: transferShare(of: domain), rank: domains[Int(domain.rawValue)].seat.rank)
    }

    func transferShare(of domain: DomainIndex) -> TransferRoom.Share {
        domains[Int(domain.rawValue)].transferShare
    }

    /// Mail for our own servers counts for the tenant that receives it, because its servers decide how long it takes.
    mutating func noteTransferShare(of domain: DomainIndex, for recipient: Recipient) {
        var share = TransferRoom.Share(tenant: seatedTenant(of: domain))
        if settings.staysInside(scheduler.domain(domain), route: scheduler.route(domain)) {
            let receiver = recipient.approach?.receiver?.tenant
            share = .init(
                tenant: tenants.number(account: nil, sender: nil, owner: receiver), isIncoming: true)
        }
        domains[Int(domain.rawValue)].transferShare = share
    }

    /// Bounds the time under the lock. A longer line of paused domains takes several rounds.
    static let transferCallsPerRound = 4096

    /// Calls one waiting domain for each free place. A domain whose mail is paused or gone uses no place.
    mutating func giveTransferTurns(now: Timestamp) {
        for share in transfers.beginRound(now: now) {
            var (places, calls) = (transfers.places(for: share), 0)
            while places > 0, calls < Self.transferCallsPerRound, let domain = transfers.callNext(in: share) {
                calls += 1
                guard scheduler.readyCount(of: domain) > 0, stop(of: domain) == nil else {
                    transfers.forget(domain)
                    continue
                }
                if isSendable(domain) { places -= 1 }
                wakeLater(domain)
            }
        }
    }

    mutating func beginTransfer(of work: Work, worker: Int, now: Timestamp) {
        let domain = scheduler.domainIndex(work.slot)
        let transfer = TransferRoom.Transfer(
            domain: domain, share: transferShare(of: domain), messageOctets: scheduler.sizeOctets(work.slot),
            since: now)
        transfers.enter(transfer, worker: worker)
    }

    /// A domain whose turn goes on uses the place again at once.
    mutating func endTransfer(of worker: Int, now: Timestamp, _ effects: inout Effects) {
        guard let domain = transfers.leave(worker: worker)?.domain else { return }
        if transfers.waiting.contains(domain) { wake(domain, now: now, &effects) }
    }
}
