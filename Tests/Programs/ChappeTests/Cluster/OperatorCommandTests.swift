import AdminProtocol
import AdminSupport
import Cryptography
import Glibc
import HostSystem
import MailValues
import Membership
import Testing

@testable import chappe

@Suite("chappe operator, and leaving by oneself")
struct OperatorCommandTests {
    private static let second = Ed25519PrivateKey(seed: [UInt8](repeating: 8, count: 32))!

    private static func row(
        _ key: Ed25519PrivateKey, isFirst: Bool = false, isObeyed: Bool = true, grants: [UInt8]? = nil
    ) -> OperatorList.Row {
        OperatorList.Row(
            key: key.node.hex, isFirst: isFirst, isObeyed: isObeyed, reason: isFirst ? nil : "on call",
            by: isFirst ? nil : "ada",
            grants: grants.map { String(decoding: Base64.encode($0), as: UTF8.self) },
            signatures: String(decoding: Base64.encode([UInt8](repeating: 5, count: 16)), as: UTF8.self))
    }

    private static func grants() throws -> [UInt8] {
        try #require(OperatorSigner(ClusterOfTwo.key).grant(for: second.publicKey, in: ClusterOfTwo.id))
    }

    @Test("key prints the public half of the key on this machine, and makes one where there is none")
    func key() async throws {
        try await AdminHarness.inDirectory { directory in
            let path = "\(directory)/operator.key"
            var shown: Set<String> = []
            for _ in 1...2 {
                let run = try CommandRun.here(["operator", "key", "--operator-key", path])
                #expect(run.outcome == .ok)
                shown.insert(run.output)
            }
            let made = try KeyStore(path: path, purpose: .operator).load()
            #expect(shown == [made.node.hex + "\n"])
        }
    }

    @Test("add signs that the cluster obeys another key, with which that one commands from then on")
    func adds() async throws {
        try await ClusterOfTwo.with { two in
            let added = try await two.run(
                ["operator", "add", Self.second.node.hex, "--reason", "Berta, on call"])
            #expect(added.outcome == .ok, "\(added.errors)")
            let order = try #require(try two.orders.first)
            #expect(order.subject == Order.Subject(.operatorKey, Self.second.publicKey) && !order.isLifted)

            two.cluster.with {
                $0.operators = OperatorList(
                    keys: [
                        Self.row(ClusterOfTwo.key, isFirst: true),
                        Self.row(Self.second, grants: order.payload),
                    ],
                    behind: [])
            }
            let path = two.keyFile + ".second"
            try KeyStore(path: path, purpose: .operator).create(Self.second)
            let run = try await CommandRun.of(
                ["host", "block", "192.0.2.1", "--reason", "relays", "--operator-key", path],
                cluster: two.cluster)
            #expect(run.outcome == .ok, "\(run.errors)")
            #expect(try two.orders.count == 2, "each is the cluster's own by the first key")
            let line = try await CommandRun.of(["join-cmd", "--operator-key", path], cluster: two.cluster)
            let token = try #require(Token(line.output.split(separator: " ")[4].dropLast()))
            #expect(token.permit.operatorKey == ClusterOfTwo.key.publicKey)
        }
    }

    @Test("replace adds the new key and removes the old one, with the marks of all that it signed")
    func replaces() async throws {
        try await ClusterOfTwo.with { two in
            let grants = try Self.grants()
            let third = Ed25519PrivateKey(seed: [UInt8](repeating: 9, count: 32))!
            two.cluster.with {
                $0.operators = OperatorList(
                    keys: [Self.row(ClusterOfTwo.key, isFirst: true), Self.row(Self.second, grants: grants)],
                    behind: [])
            }
            let run = try await two.run(
                ["operator", "replace", Self.second.node.hex, third.node.hex, "--reason", "lost"])
            #expect(run.outcome == .ok, "\(run.errors)")
            let orders = try two.orders
            #expect(orders.map(\.subject.octets) == [third.publicKey, Self.second.publicKey])
            #expect(orders.map(\.isLifted) == [false, true])
            #expect(orders.last?.payload == [UInt8](repeating: 5, count: 16))
        }
    }

    @Test("the last key that is obeyed is not removed, and a removed one commands nothing")
    func last() async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with {
                $0.operators = OperatorList(keys: [Self.row(ClusterOfTwo.key, isFirst: true)], behind: [])
            }
            let only = try await two.run(["operator", "remove", ClusterOfTwo.key.node.hex, "--reason", "x"])
            #expect(only.outcome == .refused && only.errors.contains("the last key"), "\(only.errors)")
            two.cluster.with { $0.operators.keys[0].isObeyed = false }
            let removed = try await two.run(["host", "block", "192.0.2.1", "--reason", "x"])
            #expect(removed.outcome == .refused && removed.errors.contains("an operator removed"))
            #expect(try two.orders.isEmpty)
        }
    }

    @Test(
        "leave --keep-queue says what becomes of the queue, and what the others need",
        arguments: [nil, "no member had confirmed that this machine is not a copy"])
    func departs(_ doubt: String?) async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with {
                $0.departure = DepartureAnswer(cluster: "c1", queuedMessages: 7, heldBecause: doubt)
            }
            let run = try await CommandRun.of(
                ["leave", "--keep-queue", "--reason", "key lost"], cluster: two.cluster)
            #expect(run.outcome == (doubt == nil ? .ok : .partial))
            #expect(run.output.contains("keeps the 7 messages of its queue"), "\(run.output)")
            #expect(run.output.contains("Restart this node") == (doubt != nil))
            #expect(run.output.contains("chappe force-leave relay-1"))
            #expect(two.cluster.actions == ["departure by operator:\(getuid()): key lost"])
        }
    }

    @Test(
        "leave --keep-queue is for the node that is asked",
        arguments: ["--stay", "--no-wait", "--node=relay-2"])
    func alone(_ word: String) async throws {
        try await ClusterOfTwo.with { two in
            let run = try await CommandRun.of(["leave", "--keep-queue", word], cluster: two.cluster)
            #expect(run.outcome != .ok && run.errors.contains("on the node that leaves"), "\(run.errors)")
            #expect(two.cluster.actions.isEmpty)
        }
    }
}
