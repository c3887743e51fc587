import AdminProtocol
import ChildProcesses
import Delivery
import Foundation
import MailValues
import Pacing
import QueueEngine
import SMTPProtocol
import SmallFiles
import TestSupport
import Testing

@testable import SharedLimits

@Suite("The keeper of grants, with a real etcd")
struct GrantKeeperTests {
    private static let limits = PaceLimits(connections: 1)
    private let etcd = Etcd()
    private let clock = ManualClock()
    private let dialer = ScriptedDialer()

    @Test("two nodes deliver all their mail through one connection at a time")
    func takesTurns() async throws {
        let (one, two) = (node(1), node(2))
        try await etcd.serving {
            try await granting(one) {
                try await granting(two) {
                    for node in [one, two] { node.acceptMail(3) }
                    try await until("all mail has arrived", moving: clock) { dialer.deliveries.count == 6 }
                }
            }
        }
        #expect(dialer.openMost == 1)
    }

    @Test("a node that stops gives back its lease, and the part of a rate that it has not used")
    func givesBack() async throws {
        let limits = PaceLimits(connections: 1, rates: [Rate(4, milliseconds: 86_400_000)])
        let (one, two) = (node(1, limits: limits), node(2, limits: limits))
        try await etcd.serving {
            try await granting(one) {
                one.acceptMail()
                try await until("the message has arrived", moving: clock) { dialer.deliveries.count == 1 }
            }
            try #expect(!etcd.has(lease: #require(one.lease)))
            try await granting(two) {
                two.acceptMail(5)
                try await until("the rate is used up", moving: clock) { dialer.deliveries.count >= 4 }
            }
        }
        #expect(dialer.deliveries.count == 4)
    }

    @Test("a node that stops with an open connection keeps its lease, and hides it from the next process")
    func keepsClaim() async throws {
        let stall = ManualClock()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            await stall.sleep(until: Timestamp(seconds: 1_800_000_001))
            return .allTaken(transaction)
        })
        let node = LimitedNode(1, limits: Self.limits, clock: clock, dialer: dialer)
        let keeper = GrantKeeper(etcd.settings, own: nil, node.seams)
        try await etcd.serving {
            try await node.delivering {
                defer { stall.advance(by: .seconds(1)) }
                var lease: Int64?
                try await running(keeper.run) {
                    node.acceptMail()
                    try await until("it has connected", moving: clock) {
                        dialer.openMost == 1 && node.lease != nil
                    }
                    lease = node.lease
                }
                try #expect(etcd.has(lease: #require(lease)))
                #expect(node.lease == nil)
            }
        }
    }

    @Test("the lease of the previous process is revoked, but not after a reboot", arguments: [false, true])
    func formerLease(wasRebooted: Bool) async throws {
        let node = node(1)
        try await etcd.serving {
            let former = try await plantLease(in: node, bootID: wasRebooted ? "earlier" : Self.bootID)
            try await granting(node) { try await until("it has a new lease") { node.lease != former } }
            #expect(etcd.has(lease: former) == wasRebooted)
        }
    }

    @Test("a node that may not deliver, such as a clone, leaves the stored lease alone")
    func clone() async throws {
        let node = node(1)
        node.dispatcher.pause(true)
        try await etcd.serving {
            let former = try await plantLease(in: node, bootID: Self.bootID)
            try await granting(node) {}
            #expect(etcd.has(lease: former) && node.lease == former)
        }
    }

    @Test("without etcd mail waits, an outage of five seconds is reported once, and so is its end")
    func outage() async throws {
        let node = node(1)
        let (keeper, began) = (GrantKeeper(etcd.settings, own: nil, node.seams), clock.now)
        try await running(keeper.run) {
            try await node.delivering {
                node.acceptMail()
                try await until("status has a problem", moving: clock) { keeper.problem != nil }
                #expect(clock.now - began >= .seconds(5))
                #expect(keeper.problem?.what.contains(etcd.settings.endpoints[0]) == true)
                #expect(dialer.dials.isEmpty)
                try await etcd.serving {
                    try await until("the message has arrived", moving: clock) { dialer.deliveries.count == 1 }
                    try await until("the problem is gone", moving: clock) { keeper.problem == nil }
                    try await until("the end is logged") {
                        node.events.lines.contains { $0.contains("etcd-back") }
                    }
                    #expect(node.events.lines.count { $0.contains("etcd-lost") } == 1)
                }
            }
        }
    }

    private static var bootID: String {
        get throws {
            if let set = ProcessInfo.processInfo.environment["CHAPPE_BOOT_ID"] { return set }
            let line = try SmallFile("/proc/sys/kernel/random/boot_id").read(limitOctets: 64)
            return String(decoding: line.dropLast(), as: UTF8.self)
        }
    }

    private func node(_ number: UInt8, limits: PaceLimits = limits) -> LimitedNode {
        LimitedNode(number, limits: limits, clock: clock, dialer: dialer)
    }

    /// Stops in the order of a real node: delivery first, then the keeper.
    private func granting(_ node: LimitedNode, _ body: () async throws -> Void) async throws {
        let keeper = GrantKeeper(etcd.settings, own: nil, node.seams)
        try await running(keeper.run) {
            try await node.delivering(body)
            clock.advance(by: Pacer.closingTime)
        }
    }

    /// Leaves a lease in etcd and in the store, as a killed process does.
    private func plantLease(in node: LimitedNode, bootID: String) async throws -> Int64 {
        let answer = etcd.send(.createLease(seconds: 600))
        let lease = try #require(answer.lease)
        try await node.store.commit([
            .note(key: LimitedNode.leaseKey, value: Array("\(bootID) \(lease)".utf8))
        ])
        return lease
    }
}

/// An etcd on a loopback address of its own, so it needs no search for free ports.
private struct Etcd: Sendable {
    private let host = "127." + (0..<3).map { _ in "\(Int.random(in: 1...254))" }.joined(separator: ".")

    var settings: EtcdSettings {
        var settings = EtcdSettings()
        settings.endpoints = ["http://\(host):11705"]
        return settings
    }

    func send(_ request: GrantMachine.Request) -> GrantMachine.Answer {
        var client = EtcdClient(settings)
        return client.send(request)
    }

    /// Asks until etcd answers, because a busy machine can make a request time out.
    func has(lease: Int64) -> Bool {
        let answer = (0..<30).lazy.map { _ in send(.renewLease(lease)) }.first { $0 != .failed }
        #expect(answer != nil, "etcd does not answer")
        return answer == .lease(lease)
    }

    func serving(_ body: () async throws -> Void) async throws {
        let (folder, peer) = ("/tmp/chappe-test-\(UUID())", "http://\(host):11706")
        let options = [
            "data-dir=\(folder)", "listen-client-urls=\(settings.endpoints[0])",
            "advertise-client-urls=\(settings.endpoints[0])", "listen-peer-urls=\(peer)",
            "initial-advertise-peer-urls=\(peer)", "initial-cluster=default=\(peer)",
        ]
        let output = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer {
            close(output)
            try? FileManager.default.removeItem(atPath: folder)
        }
        let program = try #require(ChildProcess.find("etcd"))
        let process = try ChildProcess(
            [program] + options.map { "--" + $0 }, environment: ["ETCD_UNSUPPORTED_ARCH": "arm64"],
            output: output)
        try await until("etcd answers") { send(.createLease(seconds: 5)) != .failed }
        try await body()
        #expect(process.poll() == nil)
    }
}

extension GrantMachine.Answer {
    fileprivate var lease: Int64? { if case .lease(let id) = self { id } else { nil } }
}

extension LimitedNode {
    fileprivate static let leaseKey = Array("etcd-lease".utf8)

    /// The lease that the next process would find in the store.
    fileprivate var lease: Int64? {
        let note = String(decoding: store.contents.notes[Self.leaseKey] ?? [], as: UTF8.self)
        return note.split(separator: " ").last.flatMap { Int64($0) }
    }
}
