import CustomerObjects
package import HostSystem
package import NodeConfiguration

/// The steps before a node exists. They may run as root.
extension RelayNode {
    struct Start {
        let source: ConfigurationSource
        let plan: NodePlan
        let customers: CustomerDirectory
    }

    /// Reads the configuration, binds the ports, gives up root, and opens every part. `run` then accepts mail.
    package static func open(
        _ source: ConfigurationSource
    ) throws(NodeError) -> (node: RelayNode, sockets: NodeSockets) {
        Privileges.restrictFileMode()
        Privileges.raiseDescriptorLimit()
        try countStart(source)
        var source = source
        // One bad key must not stop the mail of all domains.
        source.toleratesKeyProblem = { _ in true }
        let (configuration, sockets) = try bind(source)
        try giveUpRoot(configuration)
        let customers = CustomerDirectory(clock: WallClock.now)
        readLocalChanges(source, configuration)
        let plan = try plan(source, customers, sameAs: configuration)
        plan.configuration.directory.putInForce()
        return (
            try RelayNode(Start(source: source, plan: plan, customers: customers), sockets),
            sockets
        )
    }

    private static func bind(_ source: ConfigurationSource) throws(NodeError) -> (Configuration, NodeSockets)
    {
        let configuration: Configuration
        do { configuration = try source.load() } catch { throw NodeError("\(error)") }
        // The other checks run as that user.
        let reader = PlanReader(configuration: configuration)
        reader.judgeUser()
        guard !reader.problems.hasErrors else {
            throw NodeError("\(ConfigurationError(path: source.name, problems: reader.problems.inOrder))")
        }
        return (configuration, try NodeSockets(configuration))
    }

    /// A process that crashes or is killed during its start cannot call `fallBack`.
    private static func countStart(_ source: ConfigurationSource) throws(NodeError) {
        guard let ground = try? source.ground() else { return }
        let shelf = ConfigurationShelf(dataDirectory: ground.dataDirectory)
        let starts = try? ConfigurationSource.asUser(of: ground, source.name) {
            guard var choice = try? shelf.choice(), choice.fallback != nil else { return 0 }
            choice.starts = (choice.starts ?? 0) + 1
            try? shelf.write(choice)
            return choice.starts ?? 0
        }
        if starts ?? 0 > 2 {
            throw NodeError("the node has ended twice while it started with this configuration")
        }
    }

    /// If this is the first start with a shared configuration, chooses the one before it and returns true.
    package static func fallBack(_ source: ConfigurationSource, because error: NodeError) -> Bool {
        guard let ground = try? source.ground() else { return false }
        let shelf = ConfigurationShelf(dataDirectory: ground.dataDirectory)
        let isDone = try? ConfigurationSource.asUser(of: ground, source.name) {
            guard var choice = try? shelf.choice(), let fallback = choice.fallback else { return false }
            choice.failure = .init(version: choice.version, cause: error.description)
            (choice.version, choice.fallback, choice.starts) = (fallback, nil, nil)
            return (try? shelf.write(choice)) != nil
        }
        return isDone == true
    }

    /// A restart applies a removed account or a renewed certificate, as it does without a shared configuration.
    private static func readLocalChanges(_ source: ConfigurationSource, _ bound: Configuration) {
        let shelf = ConfigurationShelf(dataDirectory: bound.dataDirectory)
        do {
            let choice = try shelf.choice()
            guard let bundle = try shelf.requireBundle(choice.version) else {
                return try shelf.keep(LocalChanges())
            }
            var stored = try shelf.localChanges()
            stored.follow(bundle, ownFile: source.path)
            try shelf.keep(stored)
            var (changes, strict) = (stored, source)
            _ = changes.read(over: bundle, ownFile: source.path, onlyCredentials: true)
            guard changes != stored else { return }
            strict.toleratesKeyProblem = { _ in false }
            _ = try NodePlan(strict.load(choice, from: shelf, with: changes), path: bundle.path)
            try shelf.keep(changes)
        } catch {
            NodeLog.say(
                "warning: the node starts without the newest changes of this machine's files: \(error)")
        }
    }

    /// Runs without root, so that the start cannot read more than a reload.
    private static func plan(
        _ source: ConfigurationSource, _ customers: CustomerDirectory, sameAs bound: Configuration
    ) throws(NodeError) -> NodePlan {
        let path = bound.shared?.path ?? source.name
        let (plan, problems) = NodePlan.examine(customers: customers, source.load)
        guard let plan else { throw NodeError("\(ConfigurationError(path: path, problems: problems))") }
        guard plan.configuration.settingsThatNeedRestart(since: bound).isEmpty else {
            throw NodeError("\(path) was changed while it was read: start the node again")
        }
        for warning in problems { NodeLog.say("\(path):\(warning)") }
        if let shared = bound.shared {
            NodeLog.say("using the cluster's configuration \(shared.version.prefix(12))")
        }
        if plan.listeners.isEmpty { NodeLog.say("no configuration yet: waiting for `chappe join`") }
        return plan
    }

    private static func giveUpRoot(_ configuration: Configuration) throws(NodeError) {
        guard Privileges.isRoot else { return }
        do {
            let identity = try Privileges.identity(user: configuration.user, group: configuration.group)
            try NodeFolders.prepare(configuration, owner: identity)
            try Privileges.become(identity, user: configuration.user)
        } catch let error as NodeError {
            throw error
        } catch {
            throw NodeError("\(error)")
        }
    }
}
