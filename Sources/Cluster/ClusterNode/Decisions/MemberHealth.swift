import AdminProtocol
import MailValues
import Membership

/// What this node sees of another member, and what `chappe status` reports about it.
struct MemberHealth: Sendable {
    var name: String
    var state: MemberState?
    var load: MemberLoad?
    var contact: LinkContact?
    /// Since when the control link is down, if that is longer than a reconnect takes.
    var unlinkedSince: Timestamp?
    /// The control link is up, but the link for handovers has failed.
    var isBulkFailing = false
    /// The name of the member that passes calls and mail on to it.
    var middle: String?
    /// The control link has been up at some time since this node started.
    var wasEverLinked = true

    /// Members are declared dead one by one. A suspect member that has never answered counts as silent before that.
    private var isSilent: Bool { state == .dead || (state == .suspect && !wasEverLinked) }

    /// If more than half of the cluster is silent, this node is probably cut off, and those members are not blamed.
    static func problems(of others: [MemberHealth]) -> [NodeStatus.Problem] {
        let silent = others.filter(\.isSilent).map(\.name).sorted()
        let expected = others.count { $0.state != .left }
        guard 2 * silent.count > expected + 1 else { return others.compactMap(\.problem) }
        // After a stop of the whole cluster, the first node to start has reached none of them.
        let mayBeStopped = others.allSatisfy { !$0.isSilent || !$0.wasEverLinked }
        let isolation = NodeStatus.Problem(
            .degraded,
            "gets no answer from \(silent.count) of the \(expected) other members (\(silent.joined(separator: ", "))): "
                + (mayBeStopped ? "if they are running, " : "") + "this node is probably cut off from them",
            advice: (mayBeStopped ? "start them; if they are running, " : "")
                + "check the network and the firewall of this node, and run `chappe members` on another one; "
                + "do not evict members from here"
        ).alerting(.memberDown, about: silent)
        return [isolation] + others.filter { !$0.isSilent }.compactMap(\.problem)
    }

    private var problem: NodeStatus.Problem? {
        // A member that has never answered this node stays `joining`, even if it is dead.
        if state == .dead || state == .joining && unlinkedSince != nil {
            return .init(
                .degraded, "\(name) does not answer",
                advice:
                    "start it, or check the network between the nodes; only if its disk is lost for good: "
                    + "`chappe force-leave \(name) --reason …`, or run its replacement line on a new machine (runbooks/replace.md)"
            ).alerting(.memberDown, about: [name])
        }
        if state == .parked {
            return .init(
                .degraded, "\(name) does not answer: it was stopped, and is expected back soon",
                advice: "start it, unless it is restarting")
        }
        guard state?.isPresent == true, let trouble else { return linkProblem }
        return .init(.degraded, "\(name) \(trouble)", advice: "run `chappe status` on \(name)")
    }

    /// What the member reports about itself.
    private var trouble: String? {
        guard let load else { return nil }
        if load.isQuarantined { return "delivers nothing: its data was restored from an older copy" }
        if load.isDiskFull { return "accepts no mail: its disk is full" }
        if load.isSick { return "accepts no mail: its store cannot write" }
        return load.isFilterDown ? "accepts no mail: its virus scanner is not usable" : nil
    }

    private var linkProblem: NodeStatus.Problem? {
        let detour = middle.map { "; calls and mail take a detour through \($0)" } ?? ""
        if state == .alive || state == .draining, let unlinkedSince {
            let address = contact.map(ClusterService.place) ?? "it"
            return .init(
                .degraded,
                "cannot reach \(name), which others see alive, since \(Moment(unlinkedSince))\(detour)",
                advice:
                    "check the network from here to \(address); `chappe doctor` there checks the other direction"
            ).alerting(.node, about: ["link to \(name)"])
        }
        guard isBulkFailing, let contact else { return nil }
        return .init(
            .degraded,
            "\(name) is up, but this node cannot hand mail over to it\(middle == nil ? "" : " directly")\(detour)",
            advice: "check that the firewall lets this node connect to its port \(contact.bulkPort)")
    }
}
