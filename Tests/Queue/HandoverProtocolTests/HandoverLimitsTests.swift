import Testing

@testable import HandoverProtocol

@Suite("Limits of a handover")
struct HandoverLimitsTests {
    @Test("a long history keeps its first and its newest lines")
    func history() {
        var limits = HandoverLimits()
        (limits.historyLines, limits.historyOctets) = (3, 4)
        let histories = ["", "a b c d", "aa bb cc", "aaaaa b"].map {
            limits.shortened(history: $0.split(separator: " ")).joined(separator: " ")
        }
        #expect(histories == ["", "a c d", "aa cc", "b"])
    }
}
