package import MailValues
package import Membership
import Threads

/// Authenticated links to the other members, and a join port for those who want to become one.
///
/// Frames leave and come by sockets of libzmq, which are not safe to share: one thread owns them all, and
/// everything else goes through a bounded mailbox. It knows frames and keys, and nothing of what the frames
/// say.
package final class GossipTransport: Sendable {
    private let mailbox: Mailbox
    private let statisticsOfLoop = Guarded(TransportStatistics())
    private let thread: WorkerThread
    private let start: UInt32
    private let frameOctets: (control: Int, bulk: Int)
    /// Where it listens under its first key.
    package let ports: BoundPorts

    /// Binds both channels, and begins.
    ///
    /// `onEvent` is called on the transport's own thread: it hands over and returns.
    package init(
        _ settings: TransportSettings, linkKey pair: LinkKeyPair,
        onEvent: @escaping @Sendable (LinkEvent) -> Void
    ) throws(TransportError) {
        mailbox = try Mailbox(control: settings.control, bulk: settings.bulk)
        let loop = try TransportLoop(
            settings, pair: pair, mailbox: mailbox, statistics: statisticsOfLoop, onEvent: onEvent)
        ports = try loop.listen(
            BoundPorts(control: settings.controlPort, bulk: settings.bulkPort), as: pair)
        start = loop.start
        frameOctets = (settings.control.frameOctets, settings.bulk.frameOctets)
        let handedOver = HandedOver(loop)
        thread = WorkerThread(name: "gossip") { handedOver.loop.run() }
    }

    /// A loop on its way to its thread. zmq(3): sockets may move between threads across a full fence, which
    /// starting a thread is.
    private final class HandedOver: @unchecked Sendable {
        let loop: TransportLoop
        init(_ loop: TransportLoop) { self.loop = loop }
    }

    /// Ends the thread and closes every socket. Nothing is told afterwards.
    package func shutdown() {
        mailbox.stop()
        thread.join()
    }

    // MARK: Frames

    /// Queues a frame. If the queue is full or the frame too long, drops and counts it and returns false.
    ///
    /// A queued frame can still be lost if the link fails or the peer does not read.
    package func send(_ octets: [UInt8], to node: NodeID, on channel: Channel) -> Bool {
        guard octets.count <= (channel == .control ? frameOctets.control : frameOctets.bulk) else {
            statisticsOfLoop.withLock { $0[channel].dropped.tooLong += 1 }
            return false
        }
        let header = FrameHeader(start: start, at: TransportClock.now())
        return mailbox.put(Mailbox.Outgoing(node: node, header: header, octets: octets), on: channel)
    }

    // MARK: Members

    /// Whom to connect to from now on; who is not in it is parted from.
    package func setPeers(_ peers: [NodeID: PeerAddress]) { mailbox.put(.setPeers(peers)) }

    /// Looks for a way to each of `nodes` through one of `middles`. Their bulk frames then take that way.
    package func setDetours(to nodes: Set<NodeID>, through middles: Set<NodeID>) {
        mailbox.put(.setDetours(to: nodes, through: middles))
    }

    /// Lets a member in that shows this key. False: the key is another's, or the member has too many.
    ///
    /// That the member signed for the key is for the caller to know.
    @discardableResult
    package func admit(_ key: LinkKey, for node: NodeID) async -> Bool {
        await ask(ifStopped: false) { .admit(key, node, $0) }
    }

    /// Refuses one key of a member from now on. An open connection with that key is closed at its next frame.
    package func withdraw(_ key: LinkKey) { mailbox.put(.withdraw(key)) }

    /// No key of this member is good, and what it has connected ends.
    package func evict(_ node: NodeID) { mailbox.put(.evict(node)) }

    /// Replaces the frames that former members get when they try to connect.
    package func setNotices(_ notices: [Notice]) { mailbox.put(.setNotices(notices)) }

    // MARK: Our own key

    /// Listens under `next` too, on other ports. Others are told of them, and once all have confirmed,
    /// `retire` ends what was before.
    package func rotate(
        to next: LinkKeyPair, ports: BoundPorts = BoundPorts(control: 0, bulk: 0)
    ) async throws(TransportError) -> BoundPorts {
        try await ask(ifStopped: .failure(Self.stopped)) { .rotate(next, ports, $0) }.get()
    }

    /// Shows the newest key everywhere, and listens under no other.
    package func retire() async {
        await ask(ifStopped: ()) { done in .retire { done(()) } }
    }

    // MARK: Strangers

    /// Lets strangers ask to join, for `span`; the port where they may. An open join port is closed first.
    ///
    /// - Parameter pair: If nil, the newest link key.
    package func openJoinPort(
        port: UInt16 = 0, for span: Duration, as pair: LinkKeyPair? = nil
    ) async throws(TransportError) -> UInt16 {
        try await ask(ifStopped: .failure(Self.stopped)) { .openJoinPort(port, span, pair, $0) }.get()
    }

    package func closeJoinPort() { mailbox.put(.closeJoinPort) }

    /// Answers a join request. The client may then send another.
    package func answer(_ visitor: JoinPortClient, _ octets: [UInt8]) {
        mailbox.put(.answer(visitor, octets))
    }

    /// Sends a command to the transport's thread, and waits for its answer.
    private func ask<Answer: Sendable>(
        ifStopped: Answer, _ command: (@escaping @Sendable (Answer) -> Void) -> Mailbox.Command
    ) async -> Answer {
        await withCheckedContinuation { waiter in
            if !mailbox.put(command { waiter.resume(returning: $0) }) { waiter.resume(returning: ifStopped) }
        }
    }

    private static let stopped = TransportError.libraryFailed(
        during: "run a command", detail: "it was shut down")

    // MARK: Counters

    package var statistics: TransportStatistics {
        var statistics = statisticsOfLoop.withLock { $0 }
        let dropped = mailbox.dropped
        statistics.control.dropped.mailboxFull = dropped.control
        statistics.bulk.dropped.mailboxFull = dropped.bulk
        return statistics
    }
}

/// The ports of the two channels.
package struct BoundPorts: Sendable, Hashable {
    package var control: UInt16
    package var bulk: UInt16

    package init(control: UInt16, bulk: UInt16) {
        self.control = control
        self.bulk = bulk
    }
}
