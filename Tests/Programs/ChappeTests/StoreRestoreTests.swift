import Cryptography
import Foundation
import HostSystem
import MailValues
import NodeConfiguration
import QueueEngine
import QueueStorage
import Testing

@testable import chappe

@Suite("store restore")
final class StoreRestoreTests {
    private static let released =
        "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
        + "/Compatibility/0.3.0/queue"

    private let folder = NSTemporaryDirectory() + "/chappe-test-\(UUID())"

    init() throws {
        try write(
            "etc/chappe.yaml",
            """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            user: root
            group: root
            data-directory: \(folder)/data
            listeners: [{kind: mx, address: "127.0.0.1:25", tls: none}]
            relay: {domains: {example.org: {recipients: {file: lists/users}}}}
            """)
        try write("etc/lists/users", "anna\n")
        try write("data/cluster.member", "")
        try makeKey()
        try FileManager.default.copyItem(atPath: Self.released, toPath: folder + "/backup")
        let source = ConfigurationSource(path: folder + "/etc/chappe.yaml")
        #expect(try NodeBackup.write(of: source.load(), source, into: folder + "/backup").isEmpty)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func makeKey() throws {
        try KeyStore(path: folder + "/data/node.key", purpose: .node).create(.generate())
    }
    private func read(_ name: String) -> String? {
        try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
    }
    private func remove(_ name: String) throws {
        try FileManager.default.removeItem(atPath: "\(folder)/\(name)")
    }

    private func write(_ name: String, _ text: String) throws {
        try FileTree().create(Configuration.directory(of: "\(folder)/\(name)"))
        try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8)
    }

    private func restore(to directory: String = "etc") throws -> CommandRun {
        try CommandRun.here([
            "store", "restore", folder + "/backup", "--config", "\(folder)/\(directory)/chappe.yaml",
        ])
    }

    @Test("an empty machine gets the store, the keys and the configuration, and holds the mail")
    func emptyMachine() throws {
        let key = try #require(read("data/node.key"))
        for name in ["etc", "data", "backup/held"] { try remove(name) }
        #expect(try restore(to: "other").outcome == .ok)
        #expect(
            read("data/node.key") == key && read("other/lists/users") == "anna\n"
                && read("data/queue/held") != nil)
    }

    @Test("a backup of 0.3.0 is restored beside the keys that are there")
    func oldBackup() throws {
        let key = try #require(read("data/node.key"))
        try remove("backup/node")
        #expect(try restore().outcome == .ok && read("data/node.key") == key)
        #expect(try CommandRun.here(["store", "count", folder + "/data/queue"]).output == "3\n")
    }

    @Test(
        "a damaged backup changes nothing",
        arguments: ["000035.blob", "node/data/node.key", "node/contents.json"])
    func damaged(file: String) throws {
        try write("backup/" + file, "damaged")
        let run = try restore()
        #expect(run.outcome == .refused && run.errors.contains(file))
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: folder + "/data").sorted() == [
                "cluster.member", "node.key",
            ])
    }

    @Test("an interrupted swap keeps the node from starting, and the next restore keeps its mail")
    func interrupted() throws {
        let swap = DataSwap(dataDirectory: folder + "/data")
        try swap.begin()
        #expect(throws: NodeError.self) { try swap.requireNone() }
        try FileManager.default.copyItem(
            atPath: Self.released + "/../../0.1.0/queue", toPath: swap.draft + "/queue")
        try swap.decide(replacing: ["queue"])
        #expect(throws: NodeError.self) { try swap.requireNone() }
        #expect(try restore().output.contains("kept 6 messages"))
        try swap.requireNone()
    }

    private func open(_ name: String) throws -> RocksQueue {
        try RocksQueue.open(directory: "\(folder)/\(name)", options: .forTools, now: WallClock.now())
    }

    /// Makes a present store from the backup, changes it, and restores. `changes` gets the first message.
    private func restore(after changes: (Envelope) -> [QueueChange]) async throws -> (CommandRun, QueueID) {
        try FileManager.default.copyItem(atPath: Self.released, toPath: folder + "/data/queue")
        let present = try open("data/queue")
        var all: [Envelope] = []
        try present.scan {
            all.append($0)
            return true
        }
        let first = try #require(
            all.first { $0.chunkCount == 0 && $0.recipients[0].progress.state == .waiting })
        try await present.commit(changes(first))
        present.close()
        // The command waits for tasks, so it must not block one of their threads.
        let run: CommandRun = try await withCheckedThrowingContinuation { [folder] continuation in
            Thread.detachNewThread {
                continuation.resume(
                    with: Result { try CommandRun.here(["store", "restore", folder + "/backup", "--yes"]) })
            }
        }
        return (run, first.id)
    }

    @Test("holds and finished recipients since the backup stay")
    func newerEnvelope() async throws {
        let (run, id) = try await restore { old in
            var (held, done) = (old, Recipient.Progress())
            held.holds = [Envelope.Hold(by: "anna", reason: "legal", since: old.acceptedAt)]
            done.state = .delivered
            return [.amend(held), .progress(old.id, [(0, done)])]
        }
        let store = try open("data/queue")
        defer { store.close() }
        let envelope = try #require(try store.envelope(id))
        #expect(run.outcome == .ok && envelope.holds.map(\.by) == ["restore", "anna"])
        #expect(envelope.recipients[0].progress.state == .delivered)
    }

    @Test("a damaged message is named, and the others are kept")
    func damagedMessage() async throws {
        let ids = [1, 2, 3].map { QueueID(high: 1, low: $0) }
        let (run, _) = try await restore { old in
            let accepted = ids.map { id in
                var new = old
                new.renew(as: id, at: old.acceptedAt)
                return QueueChange.accept(NewMessage(envelope: new, content: [Array("text".utf8)]))
            }
            return accepted + [.removeCopyContent(slot: ids[1], chunkCount: 0)]
        }
        #expect(run.outcome == .partial && run.output.contains("kept 2 messages"))
        #expect(run.errors.contains("cannot keep the message \(ids[1])"))
    }

    @Test("a repair names the data besides mail that may be lost")
    func lostState() {
        var report = RepairReport()
        report.lacksState = true
        #expect(StoreRepairCommand.lines(report, wide: false).contains { $0.contains("suppressions") })
    }

    @Test("a store behind a link is not replaced on another disk")
    func link() throws {
        try FileManager.default.createSymbolicLink(
            atPath: folder + "/data/queue", withDestinationPath: "../etc")
        #expect(try restore().errors.contains("is a link"))
    }

    @Test("files at paths that only the backup names need a confirmation")
    func elsewhere() throws {
        try remove("etc")
        let run = try CommandRun.here(["store", "restore", folder + "/backup"])
        #expect(
            run.outcome == .refused && run.errors.contains("etc/lists/users")
                && read("etc/chappe.yaml") == nil)
    }

    @Test("a backup names a file in use that is gone")
    func missing() throws {
        let source = ConfigurationSource(path: folder + "/etc/chappe.yaml")
        let configuration = try source.load()
        try remove("etc/lists/users")
        #expect(
            try NodeBackup.write(of: configuration, source, into: folder + "/second").map {
                $0.contains("users")
            } == [true])
    }

    @Test("a lack of descriptors or space is no reason to leave mail behind")
    func resources() {
        let errors: [StoreOpenError] = [
            .damaged(file: "a", detail: "Too many open files"), .noSpace(directory: "a", detail: ""),
            .locked(directory: "a"),
            .damaged(file: "a", detail: "it is missing"),
        ]
        #expect(errors.map(NewerData.isDamage) == [false, false, false, true])
    }

    @Test("a member does not get the backup of another")
    func otherMember() throws {
        try remove("data/node.key")
        try makeKey()
        #expect(try restore().errors.contains("another member") && read("data/queue/CURRENT") == nil)
    }
}
