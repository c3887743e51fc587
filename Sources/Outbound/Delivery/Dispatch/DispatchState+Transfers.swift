import MailValues
import QueueEngine

/// Lets large messages wait for the `TransferRoom`. They stay ready, but away from their site, so they open no connection.
extension DispatchState {
    var entriesWaitingForMemory: Int {
        transfers.waiting.reduce(0) { $0 + (isSendable($1) ? scheduler.readyCount(of: $1) : 0) }
    }

    mutating func waitsForMemory(_ domain: DomainIndex) -> Bool {
        scheduler.isLarge(domain)
            && transfers.mustWait(
                domain, tenant: scheduler.tenant(domain),
                isUrgent: domains[Int(domain.rawValue)].seat.rank == .urgent)
    }

    mutating func beginTransfer(of work: Work, worker: Int, now: Timestamp) {
        let domain = scheduler.domainIndex(work.slot)
        let transfer = TransferRoom.Transfer(
            domain: domain, tenant: scheduler.tenant(domain), messageOctets: scheduler.sizeOctets(work.slot),
            since: now)
        transfers.enter(transfer, worker: worker)
    }

    /// A domain whose turn goes on uses the place again at once.
    mutating func endTransfer(of worker: Int, now: Timestamp, _ effects: inout Effects) {
        guard let domain = transfers.leave(worker: worker)?.domain else { return }
        if transfers.waiting.contains(domain) { wake(domain, now: now, &effects) }
    }
}
