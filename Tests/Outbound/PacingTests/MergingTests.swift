import MailValues
import Pacing
import Testing

@Suite("Counts after a restore") struct MergingTests {
    private let now = Timestamp(milliseconds: 100_000_000)

    @Test(
        "the higher count and the earlier warm-up stay, whichever store has them", arguments: [false, true])
    func lanes(isSwapped: Bool) {
        var notes = ["50000000\n86400000 99000000 7", "60000000\n3600000 99500000 2\n86400000 99500000 2"]
        if isSwapped { notes.reverse() }
        let merged = Pacer.merged(note: Array(notes[0].utf8), Array(notes[1].utf8), now: now)
        #expect(
            String(decoding: merged, as: UTF8.self)
                == "50000000\n3600000 99500000 2\n86400000 99000000 5 99500000 2")
    }

    @Test("the counts of members stay beside a note that cannot be read")
    func members() {
        let (good, bad) = (
            Array("member \(String(repeating: "0", count: 2 * NodeID.sizeOctets))".utf8), [UInt8(0x3F)]
        )
        #expect(MemberCounts.merged(note: good, bad, now: now) == good)
        #expect(MemberCounts.merged(note: bad, good, now: now) == good)
    }
}
