import AdminProtocol
import Glibc
import MailValues
import Pacing
import Synchronization
import TestSupport
import Testing

@testable import EtcdService

@Suite("The supervisor of etcd")
struct EtcdSupervisorTests {
    private static func founder(of cluster: FakeCluster = FakeCluster()) throws -> SupervisedNode {
        let node = try SupervisedNode(of: cluster)
        try node.found()
        try node.run(until: "the founder votes") { node.role == .voter }
        return node
    }

    @Test("a node knows at its start whether its cluster is automatic", arguments: [false, true])
    func automaticAtStart(isAutomatic: Bool) async throws {
        try await onOwnThread {
            let node = try SupervisedNode(of: FakeCluster(members: 3))
            try node.service.change { $0.choose(isAutomatic: isAutomatic) }
            node.setConfirmed(false)
            #expect(node.restarted.isAutomatic == isAutomatic)
        }
    }

    @Test("etcd runs only while the members confirm that the node is no clone")
    func needsConfirmation() async throws {
        try await onOwnThread {
            let node = try SupervisedNode(script: SupervisedNode.silent)
            try node.found()
            node.setConfirmed(false)
            #expect(!node.round())
            node.setConfirmed(true)
            #expect(node.round())
            let process = try node.takeProcess()
            #expect(!node.round() && kill(process, 0) == 0)
            node.setConfirmed(false)
            node.round()
            #expect(kill(process, 0) != 0)
        }
    }

    @Test(
        "a new etcd waits until the old grants have ended, but not for a clock that was set back",
        arguments: [false, true])
    func waitsForOldGrants(isClockSetBack: Bool) async throws {
        try await onOwnThread {
            let node = try SupervisedNode(script: SupervisedNode.silent)
            try node.found(after: node.service.settings.linger)
            node.clock.advance(by: node.service.settings.linger - .seconds(1))
            #expect(!node.round())
            #expect(node.problem.hasPrefix("the new etcd starts at"))
            node.clock.setWall(ahead: isClockSetBack ? .seconds(-86_400) : .seconds(1))
            #expect(node.round())
        }
    }

    @Test("an etcd that fails is started again after growing pauses, and its cause is logged once")
    func retries() async throws {
        try await onOwnThread {
            let node = try SupervisedNode(script: "echo 'panic: bind: address already in use'; exit 2")
            try node.found()
            try #expect(node.roundUntilEnd())
            for pause in [1_000, 2_000, 4_000] {
                #expect(node.problem == "etcd ended with exit code 2: panic: bind: address already in use")
                node.clock.advance(by: .milliseconds(pause - 1))
                #expect(!node.round())
                node.clock.advance(by: .milliseconds(1))
                try #expect(node.roundUntilEnd())
            }
            #expect(node.failures.count == 1)
        }
    }

    @Test("a killed etcd comes back with its data, and a reset replaces it with an empty one")
    func restartsAndResets() async throws {
        try await onOwnThread {
            let node = try Self.founder()
            let (members, generation) = (try node.members, node.service.current?.book.generation ?? 0)
            kill(try node.takeProcess(), SIGKILL)
            try node.run(until: "the end is seen") { node.problem.contains("signal 9") }
            #expect(node.hasData && node.role == .voter)
            node.clock.advance(by: .seconds(1))
            try node.run(until: "etcd answers again") { node.problem.isEmpty }
            try #expect(node.members == members)

            try node.found()
            try node.run(until: "the new etcd answers") { node.role == .voter }
            #expect(node.hasData && !node.service.folder.hasData(of: generation))
            try #expect(node.members.map(\.id) != members.map(\.id))
        }
    }

    @Test("a founder begins again if its etcd was killed before it had stored its own membership")
    func interruptedFounding() async throws {
        try await onOwnThread {
            let node = try SupervisedNode()
            try node.found()
            node.round()
            try SupervisedNode.wait(until: "etcd has its log") { node.hasData }
            kill(try node.takeProcess(), SIGKILL)
            try node.run(until: "the end is seen") { node.problem.contains("signal 9") }
            try node.removeEntries()
            node.clock.advance(by: .seconds(1))
            try node.run(until: "the founder votes") { node.role == .voter }
        }
    }

    @Test("a second coordinator joins and gets a vote, and deletes its data when it has left")
    func joinsAndLeaves() async throws {
        try await onOwnThread {
            let cluster = FakeCluster(members: 2)
            let (first, second) = (try Self.founder(of: cluster), try SupervisedNode(1, of: cluster))
            try second.service.change { $0.role = .joining }
            #expect(!second.round(), "it knows no etcd, and must not found one by itself")
            try first.run(with: second, until: "the second node votes") { second.role == .voter }
            try #expect(second.members.map(\.isLearner) == [false, false])
            #expect(second.hasData)

            try second.service.change { $0.role = .leaving }
            try first.run(with: second, until: "its data is gone") {
                second.role == .client && !second.hasData
            }
            try #expect(first.members.map(\.peerURL) == [first.service.current?.card.peerURL])
        }
    }

    @Test("an idle voter notices the loss of the quorum before its next read is due")
    func idleVoterLosesQuorum() async throws {
        try await onOwnThread {
            let cluster = FakeCluster(members: 2)
            let (first, second) = (try Self.founder(of: cluster), try SupervisedNode(1, of: cluster))
            try second.service.change { $0.role = .joining }
            try first.run(with: second, until: "the second node votes") { second.role == .voter }
            let (calls, url) = (EtcdAPI(first.service.folder), first.service.current?.card.clientURL ?? "")
            try first.run(with: second, until: "the first etcd has a leader") {
                first.problem.isEmpty && calls.localMembers(at: url)?.count == 2
            }
            kill(try second.takeProcess(), SIGKILL)
            try first.run(until: "the loss is seen") {
                first.service.state.withLock { $0.unservedSince != nil }
            }
        }
    }

    @Test("an etcd that is silent for 30 seconds, while another one answers, is killed")
    func killsSilentEtcd() async throws {
        try await onOwnThread {
            let cluster = FakeCluster(members: 2)
            let first = try Self.founder(of: cluster)
            let second = try SupervisedNode(1, of: cluster, script: SupervisedNode.silent)
            try second.service.change { $0.role = .joining }
            try first.run(with: second, until: "it is a learner") {
                second.problem.contains("cannot promote")
            }
            let process = try second.takeProcess()
            cluster.clock.advance(by: .seconds(29))
            second.round()
            #expect(kill(process, 0) == 0 && second.failures.isEmpty)
            try second.run(until: "the failure is logged") {
                cluster.clock.advance(by: .seconds(1))
                return !second.failures.isEmpty
            }
            #expect(kill(process, 0) != 0)
            #expect(second.failures == ["etcd-failed etcd did not answer for 30 seconds"])
        }
    }

    @Test("without a quorum a silent etcd is not killed, because the other members need it for one")
    func keepsEtcdWithoutQuorum() async throws {
        try await onOwnThread {
            let node = try SupervisedNode(script: SupervisedNode.silent)
            try node.found()
            node.round()
            let process = try node.takeProcess()
            for _ in 0..<3 {
                node.clock.advance(by: .seconds(60))
                node.round()
            }
            #expect(kill(process, 0) == 0 && node.failures.isEmpty)
        }
    }

    @Test("a member of etcd that belongs to no coordinator is removed after ten seconds")
    func removesStray() async throws {
        try await onOwnThread {
            let node = try Self.founder()
            let card = try #require(node.service.current?.card)
            try node.run(until: "etcd has the stray member") {
                try? EtcdAPI(node.service.folder).addLearner("https://\(card.host):11699", at: card.clientURL)
                return try node.members.count == 2
            }
            node.round()
            node.clock.advance(by: .seconds(9))
            node.round()
            try #expect(node.members.count == 2)
            try node.run(until: "the removal is logged") {
                node.clock.advance(by: .seconds(1))
                return node.log.contains { $0.hasPrefix("etcd-member-removed") }
            }
            try #expect(node.members.map(\.peerURL) == [card.peerURL])
        }
    }

    @Test("a coordinator that is removed and added again between two rounds ends its old etcd")
    func removedAndAdded() async throws {
        try await onOwnThread {
            let node = try Self.founder()
            let process = try node.takeProcess()
            try node.service.remove(isForced: true)
            try node.service.add()
            node.round()
            #expect(kill(process, 0) != 0 && !node.hasData && node.role == .joining)
        }
    }

    @Test("the port of a frozen etcd counts as open, so that no firewall is blamed")
    func frozenPort() async throws {
        try await onOwnThread {
            let node = try Self.founder()
            let (process, card) = (try node.takeProcess(), try #require(node.service.current?.card))
            let address = try #require(IPAddress(card.address))
            kill(process, SIGSTOP)
            defer { kill(process, SIGCONT) }
            #expect(EtcdPorts.isOpen(card.port, on: address) && !EtcdPorts.isOpen(card.port + 2, on: address))
        }
    }
}

extension SupervisedNode {
    /// Leaves etcd's data as it is before the first entry. Its log then has only its three initial records.
    fileprivate func removeEntries() throws {
        let member = service.folder.data(of: service.generation) + "/member"
        let log = open(member + "/wal/0000000000000000-0000000000000000.wal", O_RDWR)
        defer { close(log) }
        var end = 0
        for _ in 0..<3 {
            var length: UInt32 = 0
            try #require(pread(log, &length, 4, end) == 4)
            end += 8 + (Int(UInt32(littleEndian: length)) + 7) / 8 * 8
        }
        try #require(ftruncate(log, end) == 0 && unlink(member + "/snap/db") == 0)
    }

    /// Returns whether a round starts the program. If so, it runs rounds until the supervisor has seen the end.
    fileprivate func roundUntilEnd() throws -> Bool {
        guard round() else { return false }
        let process = try takeProcess()
        try run(until: "the program has ended") { kill(process, 0) != 0 }
        return true
    }
}
