import AdminProtocol
import ClusterInterface
import FilterValues
import FoundationEssentials
import MailValues
import TestSupport
import Testing
import VirusProtocols

@testable import VirusScanning

@Suite("Virus database updates")
final class UpdateTests {
    private let cluster = FakeCluster(members: 3)
    private let clamds = [FakeClamd(), FakeClamd(), FakeClamd()]
    private var nodes: [Antivirus] = []

    deinit { for clamd in clamds { clamd.stop() } }

    private func start(_ command: String, timeout: Duration = .seconds(300)) {
        nodes = clamds.enumerated().map { index, clamd in
            var settings = VirusSettings()
            settings.engines = [.init(name: "av")]
            settings.engines[0].servers = [clamd.address]
            (settings.update.directory, settings.update.timeout) = (clamd.folder, timeout)
            settings.update.command = "printf x >> runs; \(command)"
            return Antivirus(settings, cluster, member: index)
        }
    }

    private func tick(after wait: Duration = .zero) async throws {
        cluster.clock.advance(by: wait)
        for node in nodes { try await node.updater.doWhatIsDue() }
    }

    private func contents(_ name: String) -> [String] {
        clamds.map { (try? String(contentsOfFile: "\($0.folder)/\(name)", encoding: .utf8)) ?? "-" }
    }

    private func write(_ text: String, _ name: String, member: Int) throws {
        try Data(text.utf8).write(to: URL(filePath: "\(clamds[member].folder)/\(name)"))
    }

    @Test("a cluster downloads once per interval, so that the mirror does not ban it")
    func oneDownload() async throws {
        start("umask 077; head -c 600000 /dev/zero > main.cvd")
        try await tick()
        expect(contents("runs"), ["-", "-", "-"])
        for _ in 0..<3 { try await tick(after: DatabaseUpdater.startDelay) }
        expect(contents("runs"), ["x", "-", "-"])
        expect(contents("main.cvd").map(\.utf8.count), [600_000, 600_000, 600_000])
        let attributes = try FileManager.default.attributesOfItem(atPath: clamds[0].folder + "/main.cvd")
        expect(attributes[.posixPermissions].map { "\($0)" }, "\(0o644)")
        cluster.setAlive(false, member: 0)
        nodes.removeFirst()
        try await tick(after: .seconds(7200))
        expect(contents("runs"), ["x", "x", "-"])
        expect(clamds.map { $0.count("RELOAD") }, [1, 1, 1])
    }

    @Test("a copy removes replaced files and keeps a member's own")
    func removal() async throws {
        for name in ["daily.cvd", "own.ndb"] { try write("a", name, member: 1) }
        start("printf b > daily.cld; rm extra.ndb || touch extra.ndb")
        for extra in ["", "-"] {
            try await expect(nodes[2].update().members.map(\.isUpdated), [true, true, true])
            expect(
                ["daily.cvd", "own.ndb", "daily.cld", "extra.ndb"].map { contents($0)[1] },
                ["-", "a", "b", extra])
        }
    }

    @Test("a damaged copy installs nothing and is tried again", arguments: ["bad!", "b", "too long"])
    func damage(_ text: String) async throws {
        start("printf good | tee a.ndb b.ndb")
        _ = try await nodes[0].updater.download()
        try write(text, "b.ndb", member: 0)
        try await tick()
        expect(names(in: clamds[1].folder), ["socket"])
        expect(nodes.map(\.problems.count), [0, 1, 1])
        try write("good", "b.ndb", member: 0)
        try await tick(after: DatabaseUpdater.retryDelay)
        expect(contents("b.ndb"), ["good", "good", "good"])
        expect(nodes.flatMap(\.problems), [])
    }

    @Test("a failed download is reported with its output, and another member tries next")
    func failure() async throws {
        start("seq 9999; echo banned; exit 17")
        try await tick()
        for _ in 0..<3 {
            let detail = try await nodes[0].update().members[0].detail
            expect(detail.contains("exit code 17") && detail.hasSuffix("banned"), true)
        }
        expect(contents("runs"), ["x", "x", "x"])
        start("tail -f runs", timeout: .milliseconds(10))
        try await expect(
            nodes[0].update().members.map(\.detail), ["it did not finish within `update.timeout`"])
    }

    @Test("members exchange only database files of limited size, and dates that are possible")
    func limits() throws {
        let file = { Manifest.File(name: $0, sizeOctets: $1, sha256: []) }
        var lists = ["../a.ndb", "a/b.ndb", "key", "chappe.ign2"].map { [file($0, 1)] }
        lists += [[], [file("a.ndb", -1)], [file("a.ndb", Manifest.sizeOctetsLargest), file("b.ndb", 1)]]
        lists.append(Array(repeating: file("a.ndb", 1), count: Manifest.filesMost + 1))
        expect(lists.filter { (try? Manifest(files: $0).check()) != nil }, [])
        try write("secret", "key", member: 0)
        let directory = DatabaseDirectory(path: clamds[0].folder)
        try FileManager.default.createSymbolicLink(
            atPath: directory.path + "/a.ndb", withDestinationPath: "key")
        for name in ["key", "a.ndb"] { expect(try? directory.read(.init(name: name, offset: 0)), nil) }
        let now = cluster.clock.now
        expect(UpdateBoard.plausible(Moment(now + .seconds(1200)), now: now), nil)
    }

    @Test("clamd is told to skip ignored signatures")
    func ignoring() async throws {
        start("true")
        for name in ["Pdf.Bad-1", "HEUR:Other"] { cluster.add(name, to: .ignoredSignatures, lifetime: nil) }
        for _ in 0..<2 { try await tick() }
        expect(Set(contents("chappe.ign2")), ["Pdf.Bad-1\n"])
        cluster.lift("Pdf.Bad-1", from: .ignoredSignatures)
        try await tick()
        expect(Set(contents("chappe.ign2")), ["-"])
        expect(clamds[2].count("RELOAD"), 2)
    }
}
