import MailValues
import Pacing
import Testing

@Suite("Grants from etcd")
struct GrantMachineTests {
    @Test("a round ends although each answer takes longer than the time between two renewals")
    func slowAnswers() {
        var machine = GrantMachine(process: "1", node: "a", linger: .seconds(300), formerLease: nil)
        var now = Timestamp(seconds: 1_000)
        for _ in 1...2 {
            var requestCount = 0
            machine.begin([:], at: GrantTime(now: now, wallTime: now))
            while requestCount < 10, machine.next(now: now) != nil {
                requestCount += 1
                now = now + .milliseconds(1_500)
                machine.handle(.lease(Int64(requestCount)), at: GrantTime(now: now, wallTime: now))
            }
            #expect(requestCount == 2)
            now = now + .seconds(1)
        }
    }
}
