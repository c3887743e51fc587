import Glibc
import Testing

@testable import GossipTransport

@Suite("Threads of libzmq")
struct ThreadSchedulingTests {
    @Test("where they may not set their scheduling, the operator reads why, and the process lives")
    func refused() throws {
        try ThreadScheduling.check()
        let failure = #expect(throws: TransportError.self) {
            try ThreadScheduling.check { _, _, _ in EPERM }
        }
        let words = try #require(failure).description
        #expect(words.contains("sched_setscheduler") && words.contains("SystemCallFilter"))
    }
}
