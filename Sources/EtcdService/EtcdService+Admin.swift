package import AdminProtocol
import FilterValues
import MailValues
import Pacing
import Synchronization

/// `chappe coordinator`, and what `status`, `can-stop` and `leave` say about etcd.
extension EtcdService {
    /// Shorter problems are normal while a member joins or restarts.
    private static let problemQuiet = Duration.seconds(15)

    package var operations: [AdminOperation] {
        let changes: [String: @Sendable (_ isForced: Bool) throws -> Void] = [
            "add": { _ in try self.add() }, "remove": { try self.remove(isForced: $0) },
            "reset": { try self.reset(isForced: $0) },
        ]
        return [AdminOperation(.get, "coordinators") { _ in .json(self.list) }]
            + changes.map { verb, change in
                AdminOperation(.post, "coordinators/" + verb) { request in
                    let isForced = try await request.body(CoordinatorRequest.self).force ?? false
                    do { try change(isForced) } catch let failure as EtcdFailure {
                        throw AdminProblem(.refused, "\(failure)")
                    }
                    self.seams.log("etcd-" + verb, "by \(request.caller.recordName)")
                    return .json(self.list)
                }
            }
    }

    var list: CoordinatorList {
        let (view, members) = (current, seams.cluster.members)
        let rows = members.compactMap { member -> CoordinatorList.Row? in
            guard let view, let card = view.cards[member.id.hex], card.role != .client else { return nil }
            return .init(
                name: member.name, isSelf: member.id.hex == view.node,
                role: card.generation == view.book.generation ? card.role : .joining, url: card.clientURL,
                problem: member.isAlive ? card.problem : "the node is down")
        }
        return CoordinatorList(coordinators: rows, isInUse: isInUse, obstacle: obstacle)
    }

    private var obstacle: String? {
        guard settings.endpoints.isEmpty else {
            return "`etcd.endpoints` names another etcd; remove that setting and restart the node"
        }
        do { _ = try EtcdProcess.command(settings.program) } catch { return "\(error)" }
        return nil
    }

    // MARK: Commands

    func add() throws {
        try checkStart()
        guard current?.card.role ?? .client == .client || current?.card.role == .leaving else { return }
        note(problem: "etcd is starting")
        try change { $0.role = $0.role == .client ? .joining : $0.role == .leaving ? .voter : $0.role }
    }

    func remove(isForced: Bool) throws {
        let list = list
        guard let own = list.own else { throw AdminProblem(.notFound, "this node is no coordinator") }
        guard isForced || own.role != .voter || list.voters.count > 1 else {
            throw AdminProblem(
                .refused, "this node is the only coordinator; without it, mail with shared limits waits",
                advice: "run `chappe coordinator add` on another member first, or use --force")
        }
        // A node without a vote can simply stop. The voters then remove what is left of it.
        try change { $0.role = isForced || $0.role == .joining ? .client : .leaving }
    }

    /// Connections that the old etcd has granted end within `linger`, so the new one starts after that time.
    func reset(isForced: Bool) throws {
        try checkStart()
        if !isForced, let working = list.voters.first(where: { $0.problem == nil }) {
            throw AdminProblem(
                .refused,
                "etcd works on \(working.name), and a reset stops mail with shared limits for `etcd.linger`",
                advice:
                    "to make this node a coordinator, run `chappe coordinator add`; to reset anyway, use --force"
            )
        }
        try change {
            $0.found(after: settings.linger, wallTime: seams.wallTime(), salt: .random(in: 0..<1000))
        }
        note(problem: "etcd is starting")
    }

    private func checkStart() throws(AdminProblem) {
        if let obstacle { throw AdminProblem(.refused, obstacle) }
        guard seams.membership() != nil else {
            throw AdminProblem(.refused, "this node is in no cluster", advice: "`chappe init --coordinator`")
        }
    }

    // MARK: Health

    package var problems: [NodeStatus.Problem] {
        let own = current?.card.role ?? .client
        guard let problem = state.withLock(\.problem), seams.now() - problem.since >= Self.problemQuiet,
            own != .client || current == nil
        else { return [] }
        return [
            .init(
                .degraded, "the etcd on this node does not work: \(problem.text)",
                advice: "see `chappe coordinator ls`, \(folder.logFile) and the runbook etcd.md")
        ]
    }

    /// What to do if a client cannot use this etcd.
    package var outageAdvice: String {
        list.coordinators.isEmpty
            ? "run `chappe coordinator add` on one or three members, or set `etcd.endpoints`"
            : "start the nodes that `chappe coordinator ls` shows as down; if most are lost for good, run `chappe coordinator reset`"
    }

    package var stopFindings: [Checkup.Finding] {
        let list = list
        guard isInUse, list.own?.role == .voter else { return [] }
        let left = list.voters.count { !$0.isSelf && $0.problem == nil }
        guard 2 * left <= list.voters.count else { return [.init(.ok, "etcd keeps its quorum")] }
        return [
            .init(
                .critical, "without this node etcd has no quorum, and mail with shared limits waits",
                advice: "`chappe coordinator ls`; with three working coordinators, one can stop")
        ]
    }

    /// etcd can remove a member only while it has a quorum, so the member must still be running then.
    package var leaveObstacle: AdminProblem? {
        guard current?.card.mayVote == true else { return nil }
        return AdminProblem(
            .refused, "this node is a coordinator", advice: "run `chappe coordinator remove` on it first")
    }
}
