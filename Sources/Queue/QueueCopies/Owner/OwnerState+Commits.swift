import DequeModule
import MailValues
import QueueEngine

/// What a commit does to messages.
struct CommitEffect {
    var accepted: [QueueID] = []
    var changed: [QueueID] = []
    var removed: [QueueID] = []
    /// Of `changed`, those with a finished recipient.
    var advanced: [QueueID] = []
    /// Of `changed`, those with a hold or an offer. The commit is confirmed only when the holder has them.
    var awaited: [QueueID] = []
}

/// How messages get their holder, and what the owner's commits mean for the holders.
extension OwnerState {
    static let assignedAtOnce = 512

    /// Names holders for new messages that no client waits for, before their commit.
    mutating func name(_ ids: [QueueID], zone: String, now: Timestamp) {
        for id in ids where isActive {
            // A message that returns may still have a copy to drop.
            let old = entries[id]
            guard let link = old?.link ?? chooseStayingLink(zone: zone, now: now) else { continue }
            set(id, to: CopyEntry(link: link, old == nil ? .unsent(isSure: false) : .sent(isSure: false)))
            unwritten.insert(id)
        }
    }

    /// Names holders for some stored messages that have none, and returns these messages.
    mutating func nameBare(zone: String, now: Timestamp) -> [QueueID] {
        // Old mail must not keep new mail waiting.
        guard !links.contains(where: { $0.term.takesCopies(at: now) && $0.later.count > Self.assignedAtOnce })
        else { return [] }
        var ids: [QueueID] = []
        for id in Array(bare.prefix(Self.assignedAtOnce)).sorted() {
            guard let link = chooseStayingLink(zone: zone, now: now) else { break }
            bare.remove(id)
            guard entries[id] == nil else { continue }
            set(id, to: CopyEntry(link: link, .unsent(isSure: false), .naming(hasChange: true)))
            unwritten.insert(id)
            ids.append(id)
        }
        return ids
    }

    private mutating func chooseStayingLink(zone: String, now: Timestamp) -> Int? {
        guard let link = chooseLink(zone: zone, isStrict: false, now: now) else { return nil }
        return links[link].term.isHolderHandingOver ? nil : link
    }

    /// Returns how many of the awaited changes got no job, and the links that have one.
    mutating func committed(
        _ effect: CommitEffect, isStored: Bool, _ waiter: Countdown
    ) -> (unsent: Int, links: Set<Int>) {
        for id in effect.accepted {
            if entries[id] == nil, isStored, isActive { addBare(id) }
            handle(.changed, for: id)
            handle(.named, for: id)
        }
        // A report or a released part must be safe before the message that caused it is gone.
        let cause = effect.accepted.last { entries[$0] != nil }
        for id in effect.removed where isStored {
            handle(.finished, for: id)
            if !bare.isEmpty, bare.remove(id) != nil { bareRevision += 1 }
        }
        for id in effect.changed + effect.removed {
            if let cause, cause != id {
                blocked[cause, default: []].append(id)
            } else {
                handle(.changed, for: id)
            }
        }
        for id in effect.advanced + effect.awaited {
            if let entry = entries[id], entry.copy != .finished { links[entry.link].altered.insert(id) }
        }
        return isStored ? hurry(effect.awaited, waiter) : (effect.awaited.count, [])
    }

    /// Sends these messages before others. Returns how many got no job, and the links that have one.
    mutating func hurry(_ ids: [QueueID], _ waiter: Countdown) -> (unsent: Int, links: Set<Int>) {
        var (unsent, urgent) = (ids.count, Set<Int>())
        for id in ids {
            guard let entry = entries[id], entry.isNamed, links[entry.link].term.isRunning,
                !links[entry.link].term.isFailing
            else { continue }
            links[entry.link].urgent.append(.init(id: id, waiter: waiter))
            urgent.insert(entry.link)
            unsent -= 1
        }
        return (unsent, urgent)
    }

    /// The clients that have waited long enough for a slow holder, and whether others still wait.
    mutating func overdueClients(now: Timestamp) -> (overdue: [Countdown], isWaiting: Bool) {
        var (overdue, isWaiting) = ([Countdown](), false)
        for index in links.indices {
            for waiter in links[index].waiters {
                guard let deadline = waiter.deadline, waiter.isWaitingForCopies else { continue }
                isWaiting = isWaiting || deadline > now
                guard deadline <= now else { continue }
                overdue.append(waiter)
                _ = links[index].term.handle(.wasSlow, now: now)
            }
        }
        return (overdue, isWaiting)
    }
}
