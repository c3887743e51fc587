import Dispatch
import MailValues
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Delivery

@Suite("Where mail goes out")
struct ExecutorAffinityTests {
    /// A thread that takes jobs and tasks, as an event loop does.
    private final class Loop: Lane, TaskExecutor {
        private static let key = DispatchSpecificKey<ObjectIdentifier>()
        private let queue = DispatchQueue(label: "loop")

        init() { queue.setSpecific(key: Self.key, value: ObjectIdentifier(self)) }

        static var current: ObjectIdentifier? { DispatchQueue.getSpecific(key: key) }

        let closureCount = Atomic(0)

        func run(_ job: @escaping @Sendable () -> Void) {
            closureCount.add(1, ordering: .relaxed)
            queue.async(execute: job)
        }

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            let executor = asUnownedTaskExecutor()
            queue.async { job.runSynchronously(on: executor) }
        }
    }

    @Test(
        "the record of a delivery is completed on the connection's loop only from four deliveries at a time",
        arguments: [(1, 0), (3, 0), (5, 2)])
    func completesOnItsLoop(count: Int, onLoop: Int) async {
        let (loop, gate) = (Loop(), Gate())
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            await gate.pass()
            return .allTaken(transaction)
        })
        let fixture = DeliveryFixture(dialer: dialer, executors: [loop]) {
            ($0.limits.connectionsPerSite, $0.unrecordedPerConnection) = (1, 10)
        }
        await fixture.run {
            for number in 1...count { fixture.accept(to: ["user\(number)@single.example"]) }
            fixture.store.stall()
            gate.open()
            while dialer.deliveries.count < count { await Task.yield() }
            await fixture.untilIdleConnection()
            fixture.store.proceed()
            await fixture.idle()
        }
        #expect(loop.closureCount.load(ordering: .relaxed) == onLoop)
    }

    @Test("a message goes out where it came in, if a connection is idle there, and else wherever one is")
    func staysOnItsExecutor() async {
        let loops = [Loop(), Loop()]
        let (gate, held) = (Gate(), Gate())
        let seen = Mutex([ObjectIdentifier?]())
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            seen.withLock { $0.append(Loop.current) }
            await (transaction.recipients[0].mailbox.localPart == "held" ? held : gate).pass()
            return .allTaken(transaction)
        })
        let fixture = DeliveryFixture(dialer: dialer, executors: loops) { $0.limits.connectionsPerSite = 2 }
        await fixture.run {
            for number in 1...3 { fixture.accept(to: ["user\(number)@single.example"]) }
            await dialer.until { dials, _ in dials == 2 }
            gate.open()
            var count = 3
            for lane in [0, 0, 1, 0, 1, 1, 1, 0] {
                while fixture.dialer.deliveries.count < count || fixture.dispatcher.status.connectionsIdle < 2
                {
                    await Task.yield()
                }
                fixture.accept(to: ["user\(count)@single.example"], on: loops[lane])
                count += 1
            }
            while fixture.dialer.deliveries.count < count || fixture.dispatcher.status.connectionsIdle < 2 {
                await Task.yield()
            }
            // The one at home is busy now.
            fixture.accept(to: ["held@single.example"], on: loops[0])
            await held.untilSomebodyWaits()
            fixture.accept(to: ["user\(count)@single.example"], on: loops[0])
            let all = count + 1
            await dialer.until { _, transactions in transactions == all }
            held.open()
            await fixture.idle()
        }
        let wanted = [0, 0, 1, 0, 1, 1, 1, 0, 0, 1].map { ObjectIdentifier(loops[$0]) }
        #expect(seen.withLock { Array($0.dropFirst(3)) } == wanted)
        #expect(dialer.dials.count == 2)
    }
}
