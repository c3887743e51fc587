package import MailValues

/// A leaving node's state for one receiver: the marks and the session.
package struct ReceiverState: Sendable {
    package var status = MemberAvailability.silent
    /// The number of the last session in this epoch.
    package var round: UInt32 = 0
    package var link = Link.closed
    /// Whether the receiver last reported that it accepts offers.
    var isAccepting = false
    /// All messages marked for this receiver.
    package private(set) var marks: [QueueID: Mark] = [:]
    /// Free messages to offer, first in, first out.
    private(set) var ready: [QueueID] = []
    private var readyDone = 0
    /// Refused messages, and when to try again.
    private(set) var deferred: [(id: QueueID, until: Uptime)] = []
    /// Refused messages whose pause is over. They go to another receiver if there is one.
    private(set) var displaced: [QueueID] = []
    private(set) var outstanding: [UInt64: QueueID] = [:]
    private(set) var openOctets = 0
    /// Number and size of the messages whose mark for this receiver is being written.
    var markingCount = 0
    var markingOctets = 0
    package private(set) var takenCount = 0
    private(set) var unknownCount = 0
    /// A comparison has found a receipt for every current mark.
    var isConfirmed = false
    /// No pass begins earlier, because the last one was refused or not answered.
    var passAfter = Uptime.longAgo
    /// While it accepts no offers: until when the messages whose copies it has wait for it.
    var awaitedUntil: Uptime?
    /// It was chosen for some messages because it has their copies.
    var isHolder = false
    /// The epoch of its last pass, if it claims those messages before it delivers them.
    var claimingEpoch: UInt64?
    /// The first and the last time that it refused a single message, since it last accepted one.
    var refusals: (first: Uptime, last: Uptime)?

    package struct Mark: Sendable {
        package enum Status: Sendable, Equatable {
            /// The receiver may have stored the message.
            case unknown
            /// The receiver does not have the message, or was evicted. The mark may be changed.
            case free
            /// Offered in the current session.
            case offered(count: UInt64)
            /// The receiver has stored the message.
            case taken
            /// It was free, and the mark is being replaced or removed.
            case moving
            /// It was taken, and the local copy is being deleted.
            case removing
        }
        var due: Timestamp
        package var octets: Int
        package var epoch: UInt64
        package var status: Status
    }

    package enum Link: Sendable {
        case closed
        case opening(HandoverSession, peer: NodeID, asked: Uptime)
        case comparing(HandoverSession, peer: NodeID, nonce: UInt64, ReceiptComparison, asked: Uptime)
        case open(Open)

        package struct Open: Sendable {
            package var session: HandoverSession
            var peer: NodeID
            package var nonce: UInt64
            var nextCount: UInt64 = 0
            var lastReply: Uptime
            var pausedUntil: Uptime?
        }

        var peer: NodeID? {
            switch self {
            case .closed: nil
            case .opening(_, let peer, _), .comparing(_, let peer, _, _, _): peer
            case .open(let open): open.peer
            }
        }
    }

    /// Free messages, including deferred ones.
    var freeCount: Int { readyCount + deferred.count + displaced.count }
    var readyCount: Int { ready.count - readyDone }
    /// Messages that use the window, or are about to.
    package var load: Int { outstanding.count + freeCount + markingCount }
    var loadOctets: Int { openOctets + markingOctets }
    /// The receiver has stored every message marked for it.
    var isSettled: Bool { takenCount == marks.count && markingCount == 0 }
    var oldestEpoch: UInt64? { marks.values.lazy.map(\.epoch).min() }

    /// The receiver has reported that it is full or closed.
    func isPaused(now: Uptime) -> Bool {
        guard case .open(let open) = link else { return false }
        return !isAccepting || open.pausedUntil.map { $0 > now } ?? false
    }

    /// Whether it has only refused messages for some time, and still does.
    func keepsRefusing(_ limits: HandoverLimits, now: Uptime) -> Bool {
        guard let refusals else { return false }
        return refusals.last - refusals.first >= limits.retryInterval
            && now - refusals.last < limits.answerTimeout
    }

    mutating func refused(_ limits: HandoverLimits, now: Uptime) {
        let first = refusals.flatMap { now - $0.last < limits.answerTimeout ? $0.first : nil }
        refusals = (first ?? now, now)
    }

    // MARK: Marks

    package mutating func add(_ message: LeavingNode.Message, epoch: UInt64, status: Mark.Status) {
        precondition(marks[message.id] == nil, "a message has only one mark")
        marks[message.id] = Mark(
            due: message.due, octets: message.octets, epoch: epoch, status: .unknown)
        unknownCount += 1
        isConfirmed = false
        if status == .free { free(message.id) }
    }

    package mutating func remove(_ id: QueueID) -> LeavingNode.Message? {
        guard let mark = marks[id] else { return nil }
        leave(mark.status)
        if case .free = mark.status { drop(id) }
        marks[id] = nil
        return LeavingNode.Message(id, due: mark.due, octets: mark.octets)
    }

    /// Changes a mark's status, and updates the lists and counts.
    mutating func set(_ id: QueueID, _ status: Mark.Status) {
        guard let old = marks[id]?.status, old != status else { return }
        leave(old)
        if case .free = old { drop(id) }
        if case .offered(let count) = old {
            outstanding[count] = nil
            openOctets -= marks[id]?.octets ?? 0
        }
        marks[id]?.status = status
        switch status {
        case .unknown: unknownCount += 1
        case .free: ready.append(id)
        case .offered(let count):
            outstanding[count] = id
            openOctets += marks[id]?.octets ?? 0
        case .taken: takenCount += 1
        case .moving, .removing: break
        }
    }

    mutating func free(_ id: QueueID) { set(id, .free) }

    /// Schedules a refused message for a later offer.
    mutating func postpone(_ id: QueueID, until: Uptime) {
        set(id, .free)
        drop(id)
        deferred.append((id, until))
    }

    mutating func wake(now: Uptime) {
        guard deferred.contains(where: { $0.until <= now }) else { return }
        displaced += deferred.filter { $0.until <= now }.map(\.id)
        deferred.removeAll { $0.until <= now }
    }

    /// Offers displaced messages to this receiver again, because no other is available.
    package mutating func stay() {
        ready += displaced
        displaced = []
    }

    /// The next message to offer, if it fits in the window.
    func nextReady(windowMessages: Int, windowOctets: Int) -> QueueID? {
        guard readyDone < ready.count, outstanding.count < windowMessages else { return nil }
        let id = ready[readyDone]
        let octets = marks[id]?.octets ?? 0
        return outstanding.isEmpty || openOctets + octets <= windowOctets ? id : nil
    }

    var hasFree: Bool { freeCount > 0 }

    func someDisplaced(_ limit: Int) -> [QueueID] { Array(displaced.prefix(limit)) }

    func someTaken(_ limit: Int) -> [QueueID] {
        Array(marks.lazy.filter { $0.value.status == .taken }.map(\.key).prefix(limit))
    }

    /// Up to `limit` free messages, including deferred ones.
    func someFree(_ limit: Int) -> [QueueID] {
        Array((displaced + ready[readyDone...].prefix(limit) + deferred.map(\.id)).prefix(limit))
    }

    private mutating func leave(_ status: Mark.Status) {
        switch status {
        case .unknown: unknownCount -= 1
        case .taken: takenCount -= 1
        case .free, .offered, .moving, .removing: break
        }
    }

    private mutating func drop(_ id: QueueID) {
        if readyDone < ready.count, ready[readyDone] == id {
            readyDone += 1
            if readyDone > 1_024 && readyDone * 2 > ready.count {
                ready.removeFirst(readyDone)
                readyDone = 0
            }
        } else if let place = ready[readyDone...].firstIndex(of: id) {
            ready.remove(at: place)
        } else {
            deferred.removeAll { $0.id == id }
            displaced.removeAll { $0 == id }
        }
    }

    // MARK: The link

    /// Ends the session. The receiver may have stored unanswered offers.
    mutating func closeSession() {
        link = .closed
        for id in Array(outstanding.values) { set(id, .unknown) }
        isConfirmed = false
    }

    /// Frees all marks but those of a stranded pass. Returns how many of the messages the receiver had stored, or may have.
    mutating func reclaimAll() -> Int {
        var uncertain = 0
        for (id, mark) in marks {
            switch mark.status {
            case .unknown where mark.epoch == claimingEpoch: break
            case .unknown, .offered, .taken:
                uncertain += 1
                free(id)
            case .free, .moving, .removing: break
            }
        }
        return uncertain
    }

    /// The receipts that would confirm the marks.
    package var receipts: [Receipt] {
        marks.compactMap { id, mark in
            switch mark.status {
            case .moving: nil
            case .unknown, .free, .offered, .taken, .removing: Receipt(id, epoch: mark.epoch)
            }
        }
    }
}
