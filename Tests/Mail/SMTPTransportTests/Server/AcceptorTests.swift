import Glibc
import MailValues
import SMTPProtocol
import Synchronization
import Testing

@testable import SMTPTransport

@Suite("A socket that accepts")
struct AcceptorTests {
    /// What the operator was told.
    private final class Reports: Sendable {
        private let lines = Mutex<[String]>([])
        func add(_ line: String) { lines.withLock { $0.append(line) } }
        var all: [String] { lines.withLock { $0 } }
    }

    private func listener(_ reports: Reports, pause: Duration) async throws -> OpenListener {
        let server = SMTPServer(lanes: .shared) { Timestamp(milliseconds: 0) }
        let session = SessionSettings(SessionOptions(hostname: Domain("mx.example.test")))
        var settings = SMTPListenerSettings(name: "mx", receivers: FakeIntake()) { _ in session }
        settings.acceptPause = pause
        settings.report = { reports.add($0) }
        return try server.serve(BoundSocket(address: IPAddress("127.0.0.1")!, port: 0), settings)
    }

    private func pauses(_ listener: OpenListener, after error: CInt) async -> Bool {
        await listener.acceptor.lane.result {
            listener.acceptor.failed(error)
            return listener.acceptor.isPaused
        } == true
    }

    private func isGreeted(_ listener: OpenListener) async throws -> Bool {
        let client = try await Talker(port: listener.port)
        let reply = try await client.reply()
        await client.hangUp()
        return reply?.hasPrefix("220") == true
    }

    @Test("has as many places for those who wait as the system allows, up to 4096")
    func backlog() async throws {
        let listener = try await listener(Reports(), pause: .seconds(1))
        // `tcpi_sacked` of a listening socket is its backlog (tcp(7): TCP_INFO).
        var facts = [UInt32](repeating: 0, count: 26)
        var size = socklen_t(facts.count * 4)
        getsockopt(listener.acceptor.socket.handle, Int32(IPPROTO_TCP), TCP_INFO, &facts, &size)
        let places = Int(facts[7])
        let allowed = try Int(contentsOfFile: "/proc/sys/net/core/somaxconn")
        #expect(places == min(4096, allowed))
        await listener.close()
    }

    @Test("pauses while there are no descriptors, says so once, and accepts again by itself")
    func descriptorsRunOut() async throws {
        let reports = Reports()
        let paused = try await listener(reports, pause: .seconds(3_600))
        for _ in 0..<3 { #expect(await pauses(paused, after: EMFILE)) }
        #expect(reports.all.count == 1)
        #expect(reports.all.first?.contains("`mx` cannot accept connections") == true)
        #expect(reports.all.first?.contains("LimitNOFILE") == true)
        await paused.close()

        let brief = try await listener(Reports(), pause: .milliseconds(1))
        #expect(await pauses(brief, after: EMFILE))
        #expect(try await isGreeted(brief))
        await brief.close()
    }

    @Test("keeps accepting after other errors, and ignores those of one connection")
    func otherErrors() async throws {
        let reports = Reports()
        let listener = try await listener(reports, pause: .milliseconds(1))
        #expect(await !pauses(listener, after: ECONNABORTED))
        #expect(await pauses(listener, after: EPERM))
        #expect(try await isGreeted(listener))
        #expect(reports.all.count == 1)
        await listener.close()
    }
}

extension Int {
    /// The number in a file of the kernel's.
    fileprivate init(contentsOfFile path: String) throws {
        let file = try #require(fopen(path, "r"))
        defer { fclose(file) }
        var digits = [CChar](repeating: 0, count: 32)
        #expect(fgets(&digits, 31, file) != nil)
        self = Int(atoi(digits))
    }
}
