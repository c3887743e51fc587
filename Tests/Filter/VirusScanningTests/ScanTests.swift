import AdminProtocol
import ClusterInterface
import Dispatch
import FilterValues
import MailValues
import MessageAnalysis
import Synchronization
import Telemetry
import TestSupport
import Testing
import Timers
import VirusProtocols

@testable import VirusScanning

func expect<Value: Equatable>(_ found: Value, _ wanted: Value, at place: SourceLocation = #_sourceLocation) {
    #expect(found == wanted, sourceLocation: place)
}

extension Antivirus {
    convenience init(_ settings: VirusSettings, _ cluster: FakeCluster, member: Int = 0) {
        self.init(
            ScanEnvironment(cluster: cluster[member], events: nil) { cluster.clock.now },
            metrics: MetricRegistry())
        adopt(settings)
    }

    /// The findings, where ! marks a virus, and the actions of skipped checks.
    func scan(_ pieces: String?...) async -> String {
        let octets = MessageOctets(pieceCount: pieces.count) { pieces[$0].map { Array($0.utf8) } }
        let result = await scan(MessageView(octets), context: MailContext(receivedAt: Timestamp(seconds: 0)))
        let findings = result.findings.map {
            $0.hardReason == .virus && !$0.isWatched ? "! \($0.evidence)" : $0.name
        }
        return (findings + result.skipped.map(\.action.rawValue)).joined(separator: ", ")
    }
}

private final class QueueExecutor: TaskExecutor {
    let queue = DispatchQueue(label: "test")

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

@Suite("Virus scans")
final class ScanTests: Sendable {
    private let cluster = FakeCluster(members: 1)
    private let clamd = FakeClamd()
    private var stopped: ScannerAddress { ScannerAddress(clamd.folder + "/none")! }

    deinit { clamd.stop() }

    private func antivirus(_ changes: (inout VirusSettings.Engine) -> Void...) -> Antivirus {
        var settings = VirusSettings()
        for change in changes {
            var engine = VirusSettings.Engine(name: "av")
            (engine.servers, engine.timeout) = ([clamd.address], .seconds(300))
            change(&engine)
            settings.engines.append(engine)
        }
        return Antivirus(settings, cluster)
    }

    @Test("one bad signature stops refusing mail as soon as it is ignored")
    func ignoring() async {
        let antivirus = antivirus { _ in }
        cluster.add("Pdf.Exploit-1", to: .ignoredSignatures, lifetime: nil)
        await expect(antivirus.scan("Pdf.Exploit-1.UNOFFICIAL FOUND"), "virus.ignored")
        await expect(antivirus.scan("Pdf.Exploit-12 FOUND"), "! av found Pdf.Exploit-12")
        cluster.lift("Pdf.Exploit-1", from: .ignoredSignatures)
        await expect(antivirus.scan("Pdf.Exploit-1 FOUND"), "! av found Pdf.Exploit-1")
        await expect(antivirus.scan("Heuristics.Encrypted.OLE2 FOUND"), "virus.encrypted")
    }

    @Test("scans share a limited number of connections, and a closed one is replaced")
    func pool() async {
        let antivirus = antivirus { $0.connections = 1 }
        await expect(Array(0..<20).concurrentMap { _ in await antivirus.scan("OK") }.joined(), "")
        expect(clamd.count("IDSESSION"), 1)
        clamd.state.withLock { $0.dropsOnce = true }
        await expect(antivirus.scan("OK"), "")
        expect(clamd.count("IDSESSION"), 2)
    }

    @Test("a large message is scanned up to the size limit, and the rest is reported as not checked")
    func sizes() async {
        let large = String(repeating: "line\n", count: 200_000)
        let limit = MessageStream.firstLine.count + large.utf8.count + 2
        let antivirus = antivirus { ($0.sizeOctetsLargest, $0.onTooLarge) = (limit, .hold) }
        await expect(antivirus.scan(large, "", "OK"), "")
        await expect(antivirus.scan(large, "OK", "more"), "hold")
        expect(clamd.state.withLock { $0.message == "Received: by mail.invalid\r\n\(large)OK" }, true)
        await expect(antivirus.scan("OK", nil), "tempfail")
    }

    @Test(
        "files beyond max-size are scanned one by one, and one that is too large itself is held unless it is media"
    )
    func separateFiles() async {
        func message(_ files: (name: String, text: String)...) -> String {
            "Content-Type: multipart/mixed; boundary=b\n\n"
                + files.map { "--b\nContent-Type: a/b; name=\($0.name)\n\n\($0.text)\n" }.joined()
                + "--b--\nOK"
        }
        // The fake replies with the last line, and a cut must fall after an "OK".
        let filler = String(repeating: "OK\n\n\n\n\n\n", count: 100)
        func scan(_ text: String) async -> String {
            await antivirus { $0.sizeOctetsLargest = 852 }.scan(text)
        }
        await expect(scan(message(("a.zip", filler), ("b.zip", "Worm FOUND"))), "! av found Worm")
        await expect(scan(message(("a.zip", filler), ("b.zip", "OK"))), "")
        await expect(scan(message(("a.zip", filler + filler))), "hold")
        await expect(scan(message(("a.mp4", filler + filler))), "accept")
    }

    @Test("a uuencoded file and the files of a fragment are scanned on their own")
    func wrappedFiles() async {
        let antivirus = antivirus { _ in }
        await expect(antivirus.scan("\nbegin 644 a\n*5V]R;2!&3U5.1```\n`\nend\nOK"), "! av found Worm")
        let inner = "Content-Transfer-Encoding: base64\n\nV29ybSBGT1VORAoK\n"
        let parts = "Content-Type: multipart/mixed; boundary=b\n\n--b\n\(inner)--b--\nOK"
        await expect(antivirus.scan("Content-Type: message/partial\n\n" + parts), "! av found Worm")
    }

    @Test("an ICAP block with a mild name counts as a block, unless the name is ignored")
    func namedBlock() {
        let engine = VirusEngine(
            .init(name: "av"),
            environment: ScanEnvironment(cluster: nil, events: nil) { Timestamp(seconds: 0) })
        let names = [SignatureClass.heuristic, .malware, nil].map { kind in
            engine.result(of: [.match(Signature("A")), .blocked("403")], isStale: false) { _ in kind }.0
                .findings.map(\.name)
        }
        expect(names, [["virus.heuristic", "virus.blocked"], ["virus.found"], ["virus.ignored"]])
    }

    @Test("a stopped engine gives the configured answer", arguments: [FilterAction.tempfail, .accept, .hold])
    func failure(_ action: FilterAction) async {
        let antivirus = antivirus(
            { ($0.servers, $0.onFailure, $0.attempts) = ([self.stopped], action, 1) }, { _ in })
        await expect(antivirus.scan("OK"), action.rawValue)
        await expect(antivirus.scan("Worm FOUND"), "! av found Worm, accept")
        await antivirus.servers[0].checkHealth()
        expect(antivirus.problems.map(\.severity), [action == .accept ? .degraded : .critical, .degraded])
        expect(antivirus.obstacle != nil, action == .tempfail)
    }

    @Test("the next server takes over, and is then asked first")
    func failover() async {
        let antivirus = antivirus { $0.servers.insert(self.stopped, at: 0) }
        for _ in 0..<3 { await expect(antivirus.scan("OK"), "") }
        await expect(
            antivirus.status().members[0].servers.map { "\($0.state) \($0.scans)" }, ["failing 1", "ok 3"])
        cluster.clock.advance(by: ScannerServer.failureMemory * 2)
        expect(antivirus.problems, [])
    }

    @Test("a slow clamd does not make a message get \"try later\" for ever")
    func timeouts() async {
        clamd.state.withLock { $0.hangs = true }
        let antivirus = antivirus { $0.timeout = .milliseconds(10) }
        for action in ["tempfail", "tempfail", "hold"] { await expect(antivirus.scan("OK"), action) }
        await expect(antivirus.scan("another\nOK"), "tempfail")
        var counts = FailureCounts()
        for key in 0...FailureCounts.messagesMost { _ = counts.add(UInt64(key)) }
        expect([counts.add(0), counts.add(UInt64(FailureCounts.messagesMost - 1))], [1, 2])
    }

    @Test("a message that gets no connection is deferred, and uses up no attempt")
    func overload() async {
        let antivirus = antivirus {
            ($0.connections, $0.timeout, $0.onFailure, $0.attempts) = (0, .milliseconds(10), .accept, 1)
        }
        for _ in 0..<2 { await expect(antivirus.scan("OK"), "tempfail") }
    }

    @Test("a wait during which the scanner answers is overload, also if one scan times out")
    func oneSlowScan() async {
        var engine = VirusSettings.Engine(name: "av")
        engine.timeout = .milliseconds(500)
        let environment = ScanEnvironment(cluster: cluster[0], events: nil) { [cluster] in cluster.clock.now }
        let server = ScannerServer(clamd.address, settings: engine, environment: environment)
        let executor = QueueExecutor()
        defer { withExtendedLifetime(executor) {} }
        let wait = Task(executorPreference: executor) { try await server.take(Slots(0)) }
        // The wait has begun by then, and cannot end until the queue resumes.
        executor.queue.sync { executor.queue.suspend() }
        let octets = MessageOctets(Array("OK".utf8))
        while (try? await server.scan(octets, isMessage: false)) == nil {}
        clamd.state.withLock { $0.hangs = true }
        _ = try? await server.scan(octets, isMessage: false)
        executor.queue.resume()
        await #expect(throws: ScannerFailure.busy) { try await wait.value }
        await #expect(throws: ScannerFailure.timedOut) { try await server.take(Slots(0)) }
    }

    @Test("cancelled scans return, use up no attempt and free their connections")
    func cancelling() async {
        clamd.state.withLock { $0.hangs = true }
        let antivirus = antivirus { ($0.connections, $0.attempts) = (1, 1) }
        let scans = Task { await [1, 2, 3].concurrentMap { _ in await antivirus.scan("OK") } }
        while clamd.count("VERSION") == 0 { await Task.yield() }
        scans.cancel()
        await expect(Set(scans.value), ["tempfail"])
        clamd.state.withLock { $0.hangs = false }
        await expect(antivirus.scan("OK"), "")
    }

    @Test("an outdated ClamAV is reported, also after a restart, and stops mail only if configured")
    func stale() async {
        await expect(antivirus { $0.onStale = .hold }.scan("OK"), "")
        cluster.clock.advance(by: .seconds(4 * 86_400))
        let restarted = antivirus { $0.upgradeAfter = .seconds(86_400) }
        await expect(restarted.scan("OK"), "accept")
        await expect(restarted.scan("Worm FOUND"), "! av found Worm")
        expect(restarted.problems.map(\.severity), [.degraded, .degraded])
        await expect(antivirus { $0.onStale = .hold }.scan("OK"), "hold")
    }

    @Test("a watched engine changes nothing, and one that is off is not asked")
    func modes() async {
        let antivirus = antivirus({ $0.mode = .watch }, { $0.mode = .off })
        await expect(antivirus.scan("Worm FOUND"), "virus.found")
        await expect(antivirus.scan("no memory ERROR"), "accept")
    }
}
