import AdminProtocol
import GossipTransport
import MailValues
import Membership

/// A second process with a member's key: a copied disk, or a machine that was cloned.
///
/// Members see it, since it asks them questions while the member goes on speaking, and tell all where it is. It is forgotten a few
/// seconds after its last question.
struct CopySighting: Sendable {
    /// Where it listens; nil: it did not say.
    var place: LinkContact?
    var at: ContinuousClock.Instant
}

extension ClusterService {
    /// A copy asks once a second for as long as it runs.
    private static let sightingLongest: Duration = .seconds(15)

    /// A second process with a member's key asks this node what it saw of it.
    func copyAsks(_ node: NodeID, at place: LinkContact?) {
        guard let known = member?.copies[node] else {
            member?.copies[node] = CopySighting(place: place, at: .now)
            recordSparingly(
                "copy-seen", of: node,
                fields: [("at", place.map(Self.place) ?? "a place that it did not name")])
            return introduce()
        }
        member?.copies[node] = CopySighting(place: place ?? known.place, at: .now)
        if let place, place != known.place { introduce() }
    }

    /// Members say that a second process has our key.
    func cloneSeen() {
        if member?.cloneSeenAt == nil { record("clone-seen") }
        member?.cloneSeenAt = .now
    }

    /// Once a second: what nobody has seen for a while is gone.
    func endSightings() {
        guard let member else { return }
        let now = ContinuousClock.now
        if let at = member.cloneSeenAt, now - at > Self.sightingLongest {
            self.member?.cloneSeenAt = nil
            record("clone-gone")
        }
        let gone = member.copies.filter { now - $0.value.at > Self.sightingLongest }.keys
        guard !gone.isEmpty else { return }
        for node in gone { self.member?.copies[node] = nil }
        introduce()
    }

    /// What this node says of itself, with what it saw of copies.
    func ownFact(
        _ introduction: Introduction, confirmed: [NodeID: UInt64], oldestSerial: UInt64
    ) -> MemberFact {
        var fact = MemberFact(introduction, confirmed: confirmed, oldestSerial: oldestSerial)
        fact.abilities = .ours
        fact.copies = member?.copies.mapValues(\.place) ?? [:]
        return fact
    }

    /// This node speaks, so the members know it where it is.
    func confirmPlace() async {
        guard member?.formerPlace != nil, condition == .speaking else { return }
        member?.formerPlace = nil
        _ = await store.formerPlace(nil)
    }

    // MARK: Telling

    /// Where second processes with a member's key run, by this node and by others.
    private var copiesSeen: [NodeID: Set<LinkContact>] {
        guard let member else { return [:] }
        var seen = member.copies.mapValues { Set([$0.place].compactMap { $0 }) }
        for told in member.copiesTold.values {
            for (node, place) in told {
                seen[node, default: []].formUnion([place].compactMap { $0 })
            }
        }
        return seen
    }

    var copyProblems: [NodeStatus.Problem] {
        guard let member else { return [] }
        var seen = copiesSeen
        if member.isCloneSeen, seen[member.me] == nil { seen[member.me] = [] }
        return seen.sorted { $0.key < $1.key }.map { node, places in
            let own = member.directory.introduction(of: node)?.contact.map(Self.place) ?? "an unknown place"
            let others = places.map(Self.place).sorted().joined(separator: ", ")
            let other = others.isEmpty ? "a place that it did not name" : others
            let who = node == member.me ? "this node's key" : "the key of \(name(of: node))"
            return .init(
                node == member.me ? .critical : .degraded,
                "another machine runs with a copy of \(who): the member is at \(own), the copy at \(other)",
                advice:
                    "stop the copy, remove its node.key and link.key, and let it join as a node of its own")
        }
    }

    /// Where this process is, and where the members know the node, if these differ.
    var placesOfCopy: String {
        guard let member, let former = member.formerPlace,
            let own = member.directory.introduction(of: member.me)?.contact
        else { return "" }
        return "; it listens at \(Self.place(own)), and the members know it at \(Self.place(former))"
    }

    /// Why a process ends that is not the first one with its key. It is not started again by itself, so these words must do.
    var cloneWords: String {
        "another process with this node's key runs already\(placesOfCopy). This process ended with status 77 and is not started again. "
            + "If this machine is the copy: remove node.key and link.key from its data directory, start it, and `chappe join` it as a "
            + "node of its own. If the other one is the copy: stop that one, then start this node"
    }
}
