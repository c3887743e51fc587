import FilterPolicy
import FilterValues
import Testing

struct ThresholdTests {
    @Test("raising only `tag` above an inherited `quarantine` is reported")
    func unreachable() {
        var table = ThresholdTable()
        let raised = Thresholds([.tag: .points(8)])
        table.incoming = Thresholds([.greylist: .points(3), .tag: .points(5), .quarantine: .points(7)])
        table.outgoing = Thresholds([.tag: .points(9), .hold: .points(9)])
        table.recipients = [
            "a.test": Thresholds([.quarantine: .off]), "x@a.test": raised, "x@b.test": raised,
        ]
        #expect(table.unreachable.map(\.name) == ["outgoing.tag", "recipients.x@b.test.tag"])
    }
}
