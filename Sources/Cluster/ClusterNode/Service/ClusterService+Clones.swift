import AdminProtocol
import GossipTransport
import MailValues
import Membership
import ReplicatedFacts

extension ClusterService {
    func handle(clones event: CloneWatch.Event) {
        for action in member?.clones.handle(event, now: clock().uptime) ?? [] {
            switch action {
            case .logClone(let node, let address):
                recordLimited(
                    "copy-seen", of: node,
                    fields: [("at", address.map(Self.place) ?? "an unknown address")])
            case .logOwnClone(let isRunning): record(isRunning ? "clone-seen" : "clone-gone")
            case .announce: introduce()
            }
        }
    }

    /// After a successful start, the members have this node's current address.
    func confirmPlace() async {
        guard member?.formerPlace != nil, condition == .active else { return }
        member?.formerPlace = nil
        _ = await store.formerPlace(nil)
    }

    var cloneProblems: [NodeStatus.Problem] {
        guard let member else { return [] }
        return member.clones.all(me: member.me).sorted { $0.key < $1.key }.map { node, places in
            let own = member.directory.introduction(of: node)?.contact.map(Self.place) ?? "an unknown address"
            let others = places.map(Self.place).sorted().joined(separator: ", ")
            let other = others.isEmpty ? "an unknown address" : others
            let who = node == member.me ? "this node's key" : "the key of \(name(of: node))"
            return .init(
                node == member.me ? .critical : .degraded,
                "another machine runs with a copy of \(who): the member is at \(own), the copy at \(other)",
                advice:
                    "stop the copy, remove its node.key and link.key, and join it as a new node")
        }
    }

    /// Where this process is, and where the members know the node, if these differ.
    var placesOfClone: String {
        guard let member, let former = member.formerPlace,
            let own = member.directory.introduction(of: member.me)?.contact
        else { return "" }
        return "; it listens at \(Self.place(own)), and the members know it at \(Self.place(former))"
    }

    /// The last message of a clone. The service manager does not restart it, so the text must give the whole
    /// remedy.
    var exitMessage: String {
        "another process with this node's key runs already\(placesOfClone). This process ended with status 77 and is not started again. "
            + "If this machine is the copy: remove node.key and link.key from its data directory, start it, and `chappe join` it as a "
            + "new node. If the other one is the copy: stop that one, then start this node"
    }
}
