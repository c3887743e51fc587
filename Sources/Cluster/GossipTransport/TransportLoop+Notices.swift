import MailValues
import Membership

/// Links to former members. They only carry a notice, and no event reports them.
extension TransportLoop {
    func notifyOwner(ofRefused key: LinkKey) {
        guard let node = notices.refused(key, members: peers, now: now()) else { return }
        updateNoticeLinks()
        if control.links.isUp(node) { sendNotice(to: node) }
    }

    func updateNoticeLinks() {
        let all = peers.merging(notices.peers) { member, _ in member }
        let actions = control.links.replace(all, now: now())
        // The members are unchanged, so each event here is about a former member.
        perform(actions.filter { if case .tell = $0 { false } else { true } }, control)
    }

    /// Handles an event if it is about a link to a former member; returns false otherwise.
    func handleNoticeLink(_ event: LinkEvent) -> Bool {
        switch event {
        case .up(let node, .control): sendNotice(to: node)
        case .down(let node, .control), .turnedAway(let node): notices.octets(for: node) != nil
        case .up, .down, .rested, .detour, .refused, .frame, .joinRequest, .joinPortClosed, .deaf: false
        }
    }

    @discardableResult
    private func sendNotice(to node: NodeID) -> Bool {
        guard let octets = notices.octets(for: node) else { return false }
        send(
            Mailbox.Outgoing(node: node, header: FrameHeader(start: start, at: now()), octets: octets),
            control)
        return true
    }
}
