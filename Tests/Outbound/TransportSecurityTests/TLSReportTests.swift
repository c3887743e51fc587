import Testing
import TransportSecurity

@Suite("Counting sessions for a TLS report")
struct TLSReportTests {
    @Test("equal failures are one line, and the totals stay exact beyond the limit of lines")
    func counts() {
        var report = TLSReport(day: 20_000, id: "1")
        report.add(TLSSessionResult(.none, host: "a"), domain: "d", sts: nil)
        for number in [0] + Array(0..<100) {
            let failure = TLSFailure(.expired, "old\r\n")
            report.add(TLSSessionResult(.sts, host: "mx\(number)", failure: failure), domain: "d", sts: nil)
        }
        #expect((report.range.start, report.range.end) == ("2024-10-04T00:00:00Z", "2024-10-04T23:59:59Z"))
        #expect((report.successCount, report.failureCount) == (1, 101))
        #expect(report.sections.map(\.failures.count) == [0, TLSReport.failuresMost])
        #expect(report.sections[1].failures[0].count == 2 && report.sections[1].failures[0].reason == "old??")
    }

    @Test("the number of policies is bounded")
    func sections() {
        var report = TLSReport(day: 0, id: "1")
        for number in 0..<100 {
            report.add(TLSSessionResult(.tlsa, host: "mx\(number)"), domain: "d", sts: nil)
        }
        #expect(report.sections.count == TLSReport.sectionsMost)
    }
}
