import MailValues
import Testing

@testable import QueueCopies
@testable import chappe

@Suite("chappe join, the wait for copies after a replacement")
struct LostMemberMailTests {
    private static func member(
        uncopied: Int = 0, orphaned: Int? = nil, isOn: Bool = true
    ) -> CopyReport.Member {
        .init(isOn: isOn, copied: 0, uncopied: uncopied, held: 0, orphaned: orphaned)
    }

    /// Each pause takes a second. `member` gets the seconds since the start.
    private func wait(_ member: @escaping (Int) -> CopyReport.Member?) -> (seconds: Int, errors: String) {
        var (seconds, errors) = (0, [UInt8]())
        // The join itself may have taken long.
        let start = CommandRun.now + .seconds(600)
        let screen = Screen(
            output: { _ in }, errors: { errors += $0 },
            wait: { _ in
                seconds += 1
                return start + .seconds(seconds)
            }, now: CommandRun.now)
        LostMemberMail(screen: screen) { member(seconds).map { CopyReport(members: ["mx2": $0]) } }
            .waitForCopies()
        return (seconds, String(decoding: errors, as: UTF8.self))
    }

    @Test("it waits for the take-over and for the new copies, as long as they advance")
    func advancing() {
        #expect(wait { Self.member(orphaned: max(0, 40 - $0)) } == (40, ""))
        #expect(wait { Self.member(uncopied: max(0, 5 - $0 / 10)) } == (50, ""))
    }

    @Test("a report that is missing once does not end the wait")
    func busy() {
        #expect(wait { $0 == 2 ? nil : Self.member(uncopied: max(0, 40 - $0)) } == (40, ""))
    }

    @Test("it warns if the copies stall")
    func stalled() {
        let (seconds, errors) = wait { Self.member(uncopied: 2 + $0 % 2, orphaned: 1) }
        #expect(.seconds(seconds - 1) == LostMemberMail.stallLongest)
        #expect(errors.contains("4 messages have no second copy yet"))
    }

    @Test("it does not wait for a member that makes no copies")
    func withoutCopies() {
        #expect(wait { _ in Self.member(uncopied: 9, isOn: false) } == (0, ""))
    }

    @Test("it warns if the node stops answering")
    func silent() {
        #expect(wait { $0 < 3 ? Self.member(uncopied: 9) : nil }.errors.contains("`chappe copies`"))
    }
}
