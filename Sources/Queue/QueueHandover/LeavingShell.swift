package import Delivery
package import HandoverProtocol
package import MailValues
package import QueueEngine
import QueueStorage
import Synchronization
import Telemetry
import Timers

/// Performs the actions of `HandoverMachine` on the node's store, schedule and links.
///
/// One loop handles all inputs in order and reads messages on its own thread. Writes go to the store in
/// batches, and their results return through the inbox.
package actor LeavingShell {
    /// What the shell needs from the node.
    package struct Seams: Sendable {
        package var wallTime: @Sendable () -> Timestamp
        /// Runs the scans of the queue, which block on the disk. Nil: the default executor.
        package var diskExecutor: (any TaskExecutor)?
        /// Sends a frame on a member's bulk link. Returns false if the link is full.
        package var send: @Sendable (_ octets: [UInt8], _ to: NodeID) -> Bool
        /// Reports "not ready" and closes the listeners. Returns after the last transaction.
        package var stopIntake: @Sendable () async -> Void
        package var resumeIntake: @Sendable () async -> Void
        /// Called when other nodes have stored every message.
        package var hasLeft: @Sendable () -> Void
        /// Called when messages were taken back from an evicted receiver, which may have delivered them.
        package var warnOfDuplicates: @Sendable (_ count: Int, _ receiver: NodeID) -> Void
        /// Names this node in a ledger line that is sent to a receiver.
        package var addOwnName: @Sendable ([UInt8]) -> [UInt8] = { $0 }
        /// False while a member may take the message over. It must not be handed over then.
        package var hasRight: @Sendable (QueueID) -> Bool = { _ in true }
        /// Without it, every message is sent in full.
        package var copies: (any HandoverCopies)?
        /// Returns nil when no member needs the copies on this node, or else, after a pause, what the leave waits for.
        package var passCopiesOn: @Sendable () async -> String? = { nil }
        /// Writes a line to the event file.
        package var writeEvent: @Sendable ([UInt8]) -> Void = { _ in }
        /// The holds that a message gets before it is stored, when it is adopted or comes back from an offer.
        package var holds: @Sendable (Envelope) -> [Envelope.Hold] = { _ in [] }
        /// Gets each message that a handover adds to the schedule, or returns to it.
        package var scheduled: @Sendable (Envelope) -> Void = { _ in }

        package init(
            wallTime: @escaping @Sendable () -> Timestamp, diskExecutor: (any TaskExecutor)? = nil,
            send: @escaping @Sendable (_ octets: [UInt8], _ to: NodeID) -> Bool,
            stopIntake: @escaping @Sendable () async -> Void = {},
            resumeIntake: @escaping @Sendable () async -> Void = {},
            hasLeft: @escaping @Sendable () -> Void = {},
            warnOfDuplicates: @escaping @Sendable (Int, NodeID) -> Void = { _, _ in }
        ) {
            self.wallTime = wallTime
            self.diskExecutor = diskExecutor
            self.send = send
            self.stopIntake = stopIntake
            self.resumeIntake = resumeIntake
            self.hasLeft = hasLeft
            self.warnOfDuplicates = warnOfDuplicates
        }
    }

    /// Slow work that runs outside the loop, one job at a time.
    enum Job: Sendable { case stopIntake, resumeIntake, readQueue, finalScan }

    let me: NodeID
    package let store: any QueueStore
    let dispatcher: Dispatcher
    let seams: Seams
    let wire: HandoverWire<StoredEnvelopeCoding>
    let limits: HandoverLimits
    private let tick: Duration
    private let began = ContinuousClock.now
    nonisolated let inbox = LeavingInbox()
    private nonisolated let jobs: AsyncStream<Job>
    private nonisolated let jobsIn: AsyncStream<Job>.Continuation
    nonisolated let adoptionCommits = AsyncStream.makeStream(of: AdoptionCommit.self)
    nonisolated let questions = AsyncStream.makeStream(of: Question.self)
    private nonisolated let executor = LeavingExecutor()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
    private nonisolated let published: Mutex<LeavingProgress>

    private var machine: HandoverMachine
    private var events: [HandoverMachine.Event] = []
    private var actions: [HandoverMachine.Action] = []
    private var isHandling = false
    private var unpackers: [NodeID: HandoverUnpacker] = [:]
    private var outbox: LeavingOutbox
    /// The dispatcher's counters when the leave began.
    private var countersBefore: DeliveryCounters?
    package var obstacle: String?
    /// Whether the note that the node has left is being written, or removed after a failed write.
    var isWritingLeft = false
    /// The next tick removes that note.
    private var mustRemoveLeft = false
    /// Whether `stay` arrived during that write. It takes effect only if the write fails.
    private var isStayDeferred = false
    /// Messages that each receiver may have stored, and that have no `handover` event yet.
    var unrecorded: [NodeID: Set<QueueID>] = [:]
    /// Messages that are marked for their holder, and that it has not confirmed.
    var shortOffers: [QueueID: ShortOffer] = [:]
    /// Received messages, gathered for one commit.
    var adoptions: [HandoverReceiver.Adoption] = []
    var adoptionOctets = 0
    /// Received messages that are being written.
    var adopting: Set<QueueID> = []
    /// Adoptions whose write failed and whose result is not yet known. Their content is dropped.
    var uncertain: [HandoverReceiver.Adoption] = []
    /// Messages with a chunk that may be on disk although its write failed.
    var uncertainChunks: Set<QueueID> = []
    /// The receivers about whose stranded pass the members are being asked.
    var locating: Set<NodeID> = []
    /// The last pass that was taken back from each receiver.
    var takenBackEpochs: [NodeID: UInt64] = [:]
    private(set) var isRunning = false

    /// Loads the stored handover state. Blocks while it reads the disk.
    ///
    /// The dispatcher skips marked messages by itself, so it may read the store before or after this.
    package init(
        me: NodeID, store: any QueueStore, dispatcher: Dispatcher, seams: Seams,
        limits: HandoverLimits = HandoverLimits(), tick: Duration = .milliseconds(250)
    ) throws(StoreError) {
        self.me = me
        self.store = store
        self.dispatcher = dispatcher
        self.seams = seams
        self.limits = limits
        self.tick = tick
        wire = HandoverWire(limits: limits, envelopes: StoredEnvelopeCoding())
        outbox = LeavingOutbox(wire: wire, takesCopies: seams.copies != nil)
        (jobs, jobsIn) = AsyncStream.makeStream(of: Job.self)
        let found = try LeavingNotes.load(from: store)
        var progress = LeavingProgress()
        if found.hasLeft { progress.phase = .left }
        published = Mutex(progress)
        machine = HandoverMachine(me: me, epoch: found.epoch, nonce: .random(in: 1 ... .max), limits: limits)
        // A node that has left neither sends nor receives mail in a handover.
        guard !found.hasLeft else { return }
        for (subject, receipts) in found.receipts {
            events.append(.receiver(.found(subject, number: found.transfers[subject], receipts)))
            if subject.receiver == me { seams.copies?.claimLater(receipts, from: subject.leavingNode) }
        }
        for (subject, number) in found.transfers where found.receipts[subject] == nil {
            events.append(.receiver(.found(subject, number: number, [])))
        }
        // A node that never started a leave has no marks, so the scan is skipped.
        guard found.epoch > 0 else { return }
        let marks = try Self.marks(in: store)
        events.append(.leavingNode(.found(marks)))
        for each in marks { unrecorded[each.mark.node, default: []].insert(each.message.id) }
    }

    private static func marks(in store: any QueueStore) throws(StoreError) -> [LeavingNode.FoundMark] {
        var marks: [LeavingNode.FoundMark] = []
        try store.scan { envelope in
            if let mark = envelope.offered {
                marks.append(LeavingNode.FoundMark(LeavingNode.Message(envelope), mark))
            }
            return true
        }
        return marks
    }

    // MARK: Inputs

    /// Queues a frame from the bulk channel. Never blocks; drops the frame if the inbox is full.
    package nonisolated func heard(_ octets: [UInt8], from node: NodeID) {
        inbox.put(.frame(octets, from: node))
    }

    package nonisolated func member(_ node: NodeID, is status: MemberAvailability) {
        inbox.put(.event(.member(node, status)))
    }

    /// Whether other nodes may hand their mail over to this one.
    package nonisolated func takesOffers(_ isOpen: Bool) { inbox.put(.open(isOpen)) }

    /// Starts the leave. A repeated call has no effect.
    package nonisolated func leave() { inbox.put(.event(.leavingNode(.leave))) }

    /// Cancels the leave. This node delivers the messages that no receiver has stored.
    /// Once the final write has begun, this has an effect only if that write fails.
    package nonisolated func stay() { inbox.put(.event(.leavingNode(.stay))) }

    /// Ends `run`. The results of pending writes are ignored.
    package nonisolated func stop() {
        inbox.close()
        jobsIn.finish()
    }

    // MARK: Progress

    package nonisolated var progress: LeavingProgress { published.withLock { $0 } }

    // MARK: Running

    /// Runs until `stop`. If the node left before this start, it only reports that again: the members may
    /// have missed it.
    package func run() async {
        guard progress.phase != .left else { return seams.hasLeft() }
        seams.copies?.answerClaims { [weak self] in await self?.answerClaim($0, $1) }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.askMembers() }
            group.addTask { await self.keepTime() }
            group.addTask { await self.replaceCopies() }
            group.addTask(executorPreference: seams.diskExecutor) { await self.work() }
            work(on: [])
            isRunning = true
            for await _ in inbox.signals { work(on: inbox.takeAll()) }
            isRunning = false
            group.cancelAll()
        }
    }

    private nonisolated func keepTime() async {
        while !Task.isCancelled {
            inbox.put(.event(.tick))
            // A node that stays needs few ticks, because incoming frames wake the loop.
            let pause = progress.phase == .staying && !dispatcher.movesMail ? tick * 4 : tick
            await SharedTimer.pause(about: pause)
        }
    }

    private nonisolated func work() async {
        for await job in jobs {
            guard !Task.isCancelled else { return }
            switch job {
            case .stopIntake:
                await seams.stopIntake()
                inbox.put(.event(.leavingNode(.intakeStopped)))
            case .resumeIntake: await seams.resumeIntake()
            case .readQueue: await readQueue()
            case .finalScan: await finalScan()
            }
        }
    }

    func begin(_ job: Job) { jobsIn.yield(job) }

    func work(on inputs: [LeavingInbox.Input]) {
        handleAll()
        for input in inputs { take(input) }
        resolveUncertainWrites()
        adoptGathered()
        recordHandedOver()
        passUnshared()
        outbox.flush(seams.send)
        publish()
    }

    /// Moves mail to the member with its source address, or with a share of its limits.
    private func passUnshared() {
        guard dispatcher.hasUnsharedMail, case let receivers = machine.leavingNode.passReceivers(now: now),
            let batch = dispatcher.unsharedMail(
                for: receivers, countMost: limits.windowMessages, octetsMost: limits.windowOctets)
        else { return }
        let due = seams.wallTime()
        handle(
            .leavingNode(
                .pass(batch.messages.map { .init($0.id, due: due, octets: $0.octets) }, to: batch.receiver)))
    }

    /// Writes an event for each message that a receiver has confirmed.
    ///
    /// An offer is not enough: after a restore, the operator deletes the messages that have this event.
    private func recordHandedOver() {
        for (node, ids) in unrecorded {
            // A node that stays deletes confirmed messages at once, so they are not counted as taken.
            guard let receiver = machine.leavingNode.receivers[node],
                receiver.takenCount > 0 || phase == .staying
            else { continue }
            var open: Set<QueueID> = []
            for id in ids {
                switch receiver.marks[id]?.status {
                case .taken?, .removing?:
                    shortOffers[id] = nil
                    var event = Event(.handover, at: seams.wallTime(), message: id)
                    event.add("receiver", .text(node.description))
                    seams.writeEvent(event.encoded())
                case .unknown?, .offered?: open.insert(id)
                case .free?, .moving?, nil: break
                }
            }
            unrecorded[node] = open.isEmpty ? nil : open
        }
    }

    private func take(_ input: LeavingInbox.Input) {
        switch input {
        // † If the node stayed now, the note would remain, and the next start would announce a leave.
        case .event(.leavingNode(.stay)) where isWritingLeft: isStayDeferred = true
        case .event(.leavingNode(.leave)) where isWritingLeft: isStayDeferred = false
        case .event(let event):
            if case .leavingNode(.leave) = event, machine.leavingNode.phase == .staying {
                countersBefore = dispatcher.status.counters
            }
            if case .member(let node, let status) = event, !status.isReachable {
                outbox.forget(node)
                unpackers[node] = nil
            }
            handle(event)
            guard case .tick = event else { return }
            checkForEmptyQueue()
            locateStrandedMail()
            if exchange(&mustRemoveLeft, with: false) { commit([LeavingNotes.left(false)], .notLeft) }
        case .frame(let octets, let node):
            for body in unpackers[node, default: HandoverUnpacker(limits: limits)].take(octets) ?? [] {
                // An unreadable frame is treated like a lost one.
                for frame in (try? wire.decode(body)) ?? [] {
                    handle(.frame(completed(frame, from: node), from: node))
                }
            }
        case .open(let isOpen):
            // A leaving node stays closed to offers.
            if machine.leavingNode.phase == .staying { handle(.receiver(.close(!isOpen))) }
        case .written(let write, let result): written(write, result)
        case .finalScanDone(let messages, let obstacle): finalScanDone(messages, obstacle)
        case .located(let pass, let takenOver): located(pass, takenOver: takenOver)
        }
    }

    /// The machine learns that a message was delivered when it tries to mark it, and without a receiver it never tries.
    /// The final scan finds any message that arrives after this check.
    private func checkForEmptyQueue() {
        guard phase == .sending, dispatcher.isRebuilt, dispatcher.status.messages == 0 else { return }
        handle(.leavingNode(.queueEmptied))
    }

    private func publish() {
        var progress = LeavingProgress()
        let summary = machine.leavingNode.summary
        progress.phase = machine.leavingNode.phase
        progress.messagesLeft = summary.left
        progress.offered = summary.offered
        progress.handedOver = summary.taken
        progress.receivers = summary.receivers
        progress.possibleDuplicates = machine.leavingNode.counters.possibleDuplicates
        progress.takenOver = machine.receiver.takenCount
        progress.obstacle = obstacle
        progress.waitsFor = machine.leavingNode.obstacle(now: now)
        if let countersBefore {
            let counters = dispatcher.status.counters
            progress.delivered = counters.delivered - countersBefore.delivered
            progress.bounced =
                counters.bounced + counters.expired - countersBefore.bounced - countersBefore.expired
        }
        let news = progress
        published.withLock { $0 = news }
    }

    // MARK: The machine

    package var now: Uptime { Uptime(milliseconds: (ContinuousClock.now - began).wholeMilliseconds) }
    package var phase: LeavingNode.Phase { machine.leavingNode.phase }
    var isEverythingTaken: Bool { machine.leavingNode.isEverythingTaken }
    var leavingNode: LeavingNode { machine.leavingNode }
    var receiver: HandoverReceiver { machine.receiver }

    func takesCopies(_ node: NodeID) -> Bool { unpackers[node]?.takesCopies == true }

    /// Handles an event, then the events that its actions cause, in order.
    func handle(_ event: HandoverMachine.Event) {
        events.append(event)
        handleAll()
    }

    private func handleAll() {
        guard !isHandling else { return }
        isHandling = true
        defer { isHandling = false }
        var next = 0
        while next < events.count {
            machine.handle(events[next], now: now, &actions)
            next += 1
            let decided = actions
            actions.removeAll(keepingCapacity: true)
            for action in decided { perform(action) }
        }
        events.removeAll(keepingCapacity: true)
    }

    private func perform(_ action: HandoverMachine.Action) {
        switch action {
        case .send(let frame, let node):
            guard !answerFromCopy(frame, to: node) else { return }
            outbox.add(filled(frame, for: node), to: node, seams.send)
        case .leavingNode(let action): perform(action)
        case .receiver(let action): perform(action)
        }
    }

    /// Commits changes. The result arrives as an input.
    package func commit(_ changes: [QueueChange], _ write: LeavingWrite) {
        store.commit(changes, lane: inbox) { [inbox] in inbox.put(.written(write, $0)) }
    }

    private func written(_ write: LeavingWrite, _ result: Result<Void, StoreError>) {
        let isDone = if case .success = result { true } else { false }
        switch write {
        case .epoch: handle(.leavingNode(isDone ? .epochWritten : .writeFailed))
        // † The node may stay only when the note is certainly not on disk.
        case .left where !isDone, .notLeft where !isDone: mustRemoveLeft = true
        case .left:
            handle(.leavingNode(.leftWritten))
            (isWritingLeft, isStayDeferred) = (false, false)
        case .notLeft:
            handle(.leavingNode(.writeFailed))
            if isStayDeferred { handle(.leavingNode(.stay)) }
            (isWritingLeft, isStayDeferred) = (false, false)
        case .mark(let marking): marked(marking, isDone: isDone)
        case .unmark(let ids, let envelopes): unmarked(ids, envelopes, isDone: isDone)
        case .remove(let ids): handle(.leavingNode(isDone ? .unmarked(ids) : .unmarkFailed(ids)))
        case .adoptions(let adoptions): adopted(adoptions, isDone: isDone)
        case .chunk(let id, let number): chunkWritten(id, number, isDone: isDone)
        case .receiptBatch(let subject, let number):
            handle(.receiver(.transferStored(subject, number: number, isDone: isDone)))
        case .forgotten: break
        }
    }
}

extension LeavingNode.Message {
    /// A message is due when its earliest recipient is.
    package init(_ envelope: Envelope) {
        let waiting = envelope.recipients.lazy.map(\.progress).filter { $0.state == .waiting }
        self.init(
            envelope.id,
            due: waiting.map { $0.nextAttempt ?? envelope.acceptedAt }.min() ?? envelope.acceptedAt,
            octets: envelope.sizeOctets)
    }
}
