import MailValues
import Testing

@testable import EtcdService

@Suite("Failures and restarts of etcd")
struct EtcdFailuresTests {
    private let start = Timestamp(seconds: 100)

    @Test(
        "the data is given up only if it may be the cause",
        arguments: [
            ("panic: tocommit(9) is out of range", true),
            ("listen tcp 192.0.2.1:7952: bind: address already in use", false),
            ("mmap: cannot allocate memory", false),
            ("write wal: no space left on device", false),
            ("etcd ended with signal 9 and logged no cause", false),
        ])
    func blames(why: String, isData: Bool) {
        var failures = EtcdFailures()
        let blamed = (1...EtcdFailures.countMost).map { _ in
            _ = failures.add(why, now: start)
            return failures.blamesData
        }
        #expect(blamed == [false, false, isData])
    }

    @Test("the wait grows to its limit, also across deleted data")
    func waits() {
        var failures = EtcdFailures()
        for _ in 0..<100 { _ = failures.add("panic", now: start) }
        failures.dataErased()
        let end = start + EtcdFailures.retryLongest
        #expect(
            !failures.blamesData && !failures.mayRetry(now: end - .milliseconds(1))
                && failures.mayRetry(now: end))
    }

    @Test(
        "a voter restarts after its gap from when the others last failed, and at the latest after the limit")
    func takesTurn() {
        var turn = RestartTurn(now: start)
        let due = [(1, true), (2, false), (3, true), (4, true), (16, false), (17, false)].map {
            turn.isDue(place: 1, othersAnswer: $1, now: start + .seconds($0))
        }
        #expect(due == [false, false, false, true, false, true])
    }

    @Test("a client backs off when all endpoints fail, and only time-outs make it wait longer for an answer")
    func backsOff() {
        var backOff = EtcdBackOff(endpointCount: 3)
        for _ in 0..<2 { backOff.failed(after: backOff.timeout) }
        #expect(backOff.pause == .zero)
        for _ in 0..<100 { backOff.failed(after: .milliseconds(1)) }
        #expect(backOff.pause == EtcdBackOff.pauseLongest && backOff.timeout == EtcdBackOff.timeoutFirst)
        for _ in 0..<1000 { backOff.failed(after: backOff.timeout) }
        #expect(backOff.timeout == EtcdBackOff.timeoutLongest)
        backOff.succeeded()
        #expect(backOff.pause == .zero && backOff.timeout == EtcdBackOff.timeoutFirst)
    }

    @Test("a failure is shown only until etcd has answered again")
    func forgets() {
        var failures = EtcdFailures()
        for _ in 0..<2 {
            _ = failures.add("crc mismatch", now: start)
            #expect(failures.recent(now: start) == "crc mismatch")
            failures.answered()
            #expect(failures.recent(now: start) == nil)
        }
    }
}
