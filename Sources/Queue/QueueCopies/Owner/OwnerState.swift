import DequeModule
import MailValues
import QueueEngine

/// All machines of an owner: a `CopyEntry` for each message, and an `OwnerTerm` for each holder. It does no I/O.
struct OwnerState {
    /// New messages go to one holder for a while, so that they share a call and a sync.
    private static let turnMessages = 64
    private static let turnTime = Duration.milliseconds(100)

    var isLoaded = false
    /// Whether new messages get copies.
    var isActive = false
    var links: [HolderLink] = []
    /// Members that may be about to leave. They get copies only if no other one can.
    var drained: Set<NodeID> = []
    /// Members behind a broken link. They cannot see this process end, and their copies also load a third member.
    var onDetour: Set<NodeID> = []
    private(set) var entries: [QueueID: CopyEntry] = [:]
    /// Messages that should have a holder, and have none. Some may be gone.
    var bare: Set<QueueID> = []
    /// Whether the store was searched for such messages.
    var isBareComplete = false
    /// Grows when the mail without a copy changes.
    var bareRevision = 0
    /// Entries whose stored name is out of date. It is written with a later commit.
    var unwritten: Set<QueueID> = []
    /// Changes that must not reach a holder before the copy of the new message that they have caused.
    var blocked: [QueueID: [QueueID]] = [:]
    /// Adopted messages that their giver may have taken back, by giver and epoch.
    var unclaimed: [Envelope.Handover: Set<QueueID>] = [:]
    /// † Adopted messages that will be scheduled from memory. One that was dropped before that would still be delivered.
    var unscheduled: Set<QueueID> = []
    var giverDownSince: [Envelope.Handover: Timestamp] = [:]
    var possibleDuplicates = 0
    /// How many messages this process has given up to each member.
    var losses: [NodeID: Int] = [:]
    /// When mail with `copies: require` last found no holder.
    var refusedAt = Timestamp.longAgo
    private var turn = (link: 0, left: 0, end: Timestamp.longAgo)

    /// Whether each accepted message has had a synced copy in a running term.
    var isAllCopied: Bool { bare.isEmpty && links.allSatisfy { $0.tally.unsure == 0 } }

    func hasHolder(at now: Timestamp) -> Bool { links.contains { $0.term.takesCopies(at: now) } }

    func link(to holder: NodeID) -> Int? { links.firstIndex { $0.holder == holder } }

    func ids(of link: Int) -> [QueueID] {
        links[link].hasCopies ? entries.compactMap { $0.value.link == link ? $0.key : nil }.sorted() : []
    }

    /// † At most one node may deliver a message. While its holder could take it over, the owner must not.
    ///
    /// Nil if the right has no end.
    func rightUntil(_ id: QueueID) -> Timestamp? {
        guard isLoaded, !unclaimed.values.contains(where: { $0.contains(id) }) else { return .longAgo }
        return entries[id].flatMap { $0.mayBeAtHolder ? links[$0.link].term.rightUntil : nil }
    }

    /// Whether the message belongs to a term in which the owner delivers alone.
    func isAlone(with id: QueueID) -> Bool { entries[id].map { links[$0.link].term.isAlone } ?? false }

    /// Whether the owner seems cut off, so that a take-over would repeat a delivery that begins now.
    func risksRepeat(of id: QueueID, now: Timestamp) -> Bool {
        guard let entry = entries[id], entry.copy == .synced else { return false }
        let term = links[entry.link].term
        // A parked holder owes no answer, so only another one can show the cut.
        let isLate =
            term.isParked(at: now) ? links.contains { $0.term.isLate(at: now) } : term.isLate(at: now)
        return isLate && !links.contains { $0.term.hasJustAnswered(at: now) }
    }

    // MARK: Entries

    /// Adds, replaces or removes an entry.
    mutating func set(_ id: QueueID, to entry: CopyEntry?) {
        let old =
            if let entry { entries.updateValue(entry, forKey: id) } else { entries.removeValue(forKey: id) }
        if let entry {
            if !links[entry.link].hasCopies { links[entry.link].term.gainFirstMessage() }
            links[entry.link].tally.count(entry, 1)
        }
        guard let old else { return }
        links[old.link].tally.count(old, -1)
        if entry == nil { links[old.link].altered.remove(id) }
    }

    /// Feeds the machine of one message, if it has one, and performs its actions.
    mutating func handle(_ event: CopyEntry.Event, for id: QueueID) {
        guard let position = entries.index(forKey: id) else { return }
        let old = entries.values[position]
        let actions = entries.values[position].handle(event)
        links[old.link].tally.count(old, -1)
        links[old.link].tally.count(entries.values[position], 1)
        if actions.contains(.enqueue) { links[old.link].later.append(id) }
        if actions.contains(.rewriteName) {
            unwritten.insert(id)
            bareRevision += 1
        }
        if actions.contains(.unblock) { unblock(id) }
        if actions.contains(.forget) { forget(id) }
    }

    /// Removes an entry whose holder has no copy, or a void one.
    mutating func forget(_ id: QueueID) {
        if let entry = entries[id], entry.copy != .finished { addBare(id) }
        set(id, to: nil)
        unwritten.insert(id)
        unblock(id)
    }

    private mutating func unblock(_ id: QueueID) {
        guard !blocked.isEmpty else { return }
        for other in blocked.removeValue(forKey: id) ?? [] { handle(.changed, for: other) }
    }

    mutating func addBare(_ id: QueueID) { if bare.insert(id).inserted { bareRevision += 1 } }

    func name(of id: QueueID) -> QueueChange {
        HolderName.change(id, to: entries[id].map { links[$0.link].name(isSure: $0.isSure) })
    }

    mutating func takeUnwritten() -> [QueueChange] { exchange(&unwritten, with: []).map { name(of: $0) } }

    // MARK: Choosing a holder

    /// The best holder is in another zone, is not drained, slow or on a detour, and has the fewest copies.
    ///
    /// Equal ones take turns. With `isStrict`, no holder in the owner's zone is used if a member has another zone.
    mutating func chooseLink(zone: String, isStrict: Bool, now: Timestamp) -> Int? {
        turn.left -= 1
        if turn.left > 0, now < turn.end, links[turn.link].term.takesCopies(at: now) { return turn.link }
        let open = links.indices.map { ($0 + turn.link + 1) % links.count }
            .filter { links[$0].term.takesCopies(at: now) }.sorted { rank($0, now) < rank($1, now) }
        if let link = open.first(where: { zone.isEmpty || links[$0].term.zone != zone }) {
            turn = (link, Self.turnMessages, now + Self.turnTime)
            return link
        }
        guard let link = open.first, !isStrict || links.allSatisfy({ ["", zone].contains($0.term.zone) })
        else {
            return nil
        }
        turn = (link, 0, now)
        return link
    }

    /// The link to this member, if it is as good a holder as any.
    func goodLink(to member: NodeID?, zone: String, now: Timestamp) -> Int? {
        guard let member, let link = link(to: member), !drained.contains(member), !onDetour.contains(member),
            case let term = links[link].term,
            term.takesCopies(at: now), !term.isSlow(at: now), zone.isEmpty || term.zone != zone
        else { return nil }
        return link
    }

    private func rank(_ index: Int, _ now: Timestamp) -> (Int, Int, Int, Int) {
        let link = links[index]
        return (
            drained.contains(link.holder) ? 1 : 0, link.term.isSlow(at: now) ? 1 : 0,
            onDetour.contains(link.holder) ? 1 : 0, link.tally.all
        )
    }

    mutating func start(at link: Int) { turn.link = link }
}
