import MailValues
import Membership

/// Bulk frames that pass through a third member. Each of the two hops is a direct link.
extension TransportLoop {
    func perform(_ actions: [Detours.Action]) {
        for action in actions {
            switch action {
            case .send(let message, let node, let middle):
                guard let key = peers[node]?.key, let sealed = seals.seal(message, for: key, by: pairs[0])
                else {
                    drop(.bulk, \.notConnected)
                    continue
                }
                sendHop(sealed, to: middle)
                // The direct link connects only on demand, and its return ends the detour.
                if message.kind == .probe, detours.isOpen(to: node) { _ = way(to: node, bulk) }
            case .tell(let event):
                tell(event)
                settle(event, bulk)
            }
        }
    }

    /// Returns false if no detour to the frame's member works.
    func sendOnDetour(_ frame: Mailbox.Outgoing) -> Bool {
        guard !frame.header.isDetour,
            let action = detours.wrap(frame.octets, frame.header, for: frame.node, now: now())
        else { return false }
        perform([action])
        return true
    }

    /// Opens a message for this node, or passes one on that `peer` has written.
    func receiveHop(_ sealed: [UInt8], from peer: NodeID) {
        guard let ends = DetourSeals.Ends(of: sealed) else { return drop(.bulk, \.malformed) }
        guard let sender = admissions.node(with: ends.sender) else { return drop(.bulk, \.withdrawn) }
        guard let pair = pairs.first(where: { $0.key == ends.receiver }) else {
            guard sender == peer, let receiver = admissions.node(with: ends.receiver),
                control.links.isUp(receiver)
            else { return drop(.bulk, \.notConnected) }
            return sendHop(sealed, to: receiver)
        }
        guard let message = seals.open(sealed, from: ends.sender, by: pair) else {
            return drop(.bulk, \.malformed)
        }
        guard let actions = detours.receive(message, from: sender, through: peer, now: now()) else {
            return drop(.bulk, \.stale)
        }
        perform(actions)
    }

    private func sendHop(_ sealed: [UInt8], to node: NodeID) {
        guard sealed.count <= bulk.limits.frameOctets else { return drop(.bulk, \.tooLong) }
        var header = FrameHeader(start: start, at: now())
        header.isDetour = true
        send(Mailbox.Outgoing(node: node, header: header, octets: sealed), bulk)
    }
}
