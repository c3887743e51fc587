import MailValues
import QueueEngine

/// Lets large messages wait for the `TransferRoom`. They stay ready, but away from their site, so they open no connection.
extension DispatchState {
    /// After a transfer of this length, other waiting domains go first.
    static let transferTurn = Duration.seconds(5)

    var entriesWaitingForMemory: Int {
        transfers.waiting.reduce(0) { $0 + (isSendable($1) ? scheduler.readyCount(of: $1) : 0) }
    }

    mutating func waitsForMemory(_ domain: DomainIndex) -> Bool {
        scheduler.isLarge(domain) && transfers.mustWait(domain, tenant: scheduler.tenant(domain))
    }

    mutating func beginTransfer(of work: Work, worker: Int, now: Timestamp) {
        let domain = scheduler.domainIndex(work.slot)
        let transfer = TransferRoom.Transfer(
            domain: domain, tenant: scheduler.tenant(domain), messageOctets: scheduler.sizeOctets(work.slot),
            since: now)
        transfers.enter(transfer, worker: worker)
    }

    /// A quick domain keeps its place, or it would send one message for each turn of all slow ones.
    mutating func endTransfer(of worker: Int, now: Timestamp, _ effects: inout Effects) {
        guard let transfer = transfers.leave(worker: worker) else { return }
        let domain = transfer.domain
        guard scheduler.isLarge(domain), scheduler.readyCount(of: domain) > 0 else { return }
        if now - transfer.since >= Self.transferTurn {
            transfers.yield(domain, tenant: scheduler.tenant(domain))
        }
        if transfers.waiting.contains(domain) { wake(domain, now: now, &effects) }
    }
}
