import MailValues
import Testing

@testable import SharedLimits

@Suite("Members that are down")
struct AbsencesTests {
    @Test(
        "only a refusal at the time of the death frees a lease, and shortens the wait for the member",
        arguments: [
            ("lease refused down down", true), ("lease down", false), ("lease down refused down", true),
            ("lease down pause refused down", false),
            ("lease refused lease down", false), ("lease refused wait down", false),
        ])
    func evidence(events: String, hasEnded: Bool) throws {
        let node = try #require(NodeID(octets: repeatElement(1, count: NodeID.sizeOctets)))
        var (absences, now, freed) = (Absences(), Timestamp(seconds: 100), [Int64]())
        for event in events.split(separator: " ") {
            switch event {
            case "lease": absences.note(lease: 7, of: node)
            case "refused": absences.connectionRefused(by: node, now: now)
            case "pause": now = now + Absences.refusalDelayLongest
            case "wait": now = now + Absences.restartLongest
            default: freed += absences.update(down: [node], now: now)
            }
        }
        #expect(freed == (hasEnded ? [7] : []))
        let overdue = [9, 10, 300].map {
            absences.isOverdue(node, linger: .seconds(300), now: now + .seconds($0))
        }
        #expect(overdue == [false, hasEnded, true])
    }
}
