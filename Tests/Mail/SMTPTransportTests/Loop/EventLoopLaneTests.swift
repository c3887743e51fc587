import Synchronization
import Testing

@testable import SMTPTransport

@Suite("An event loop")
struct EventLoopLaneTests {
    private final class Repeater: Sendable {
        let runs = Atomic(0)

        func run(on lane: EventLoopLane, times: Int) {
            lane.runLater {
                if self.runs.add(1, ordering: .relaxed).newValue < times { self.run(on: lane, times: times) }
            }
        }
    }

    @Test("wakes up for every job of another thread")
    func wakesUp() async {
        let (first, second) = (EventLoopLanes.shared.all[0], EventLoopLanes.shared.all[1])
        let count = await Task(executorPreference: first) {
            var count = 0
            for _ in 0..<2_000 where await second.result(of: { second.isCurrent }) == true { count += 1 }
            return count
        }.value
        #expect(count == 2_000)
    }

    @Test("serves its sockets although jobs keep adding jobs")
    func fairness() {
        let end = ManualConnection()
        let repeater = Repeater()
        repeater.run(on: end.connection.lane, times: 2 * EventLoopLane.jobRoundsPerTurn)
        end.turn()
        let runs = repeater.runs.load(ordering: .relaxed)
        #expect(runs == EventLoopLane.jobRoundsPerTurn)
        end.feed([1])
        #expect(end.seen.octets == [1])
    }

    @Test("finishes its jobs when it stops, and refuses later ones")
    func stops() async {
        let lanes = EventLoopLanes(count: 1)
        let repeater = Repeater()
        repeater.run(on: lanes.all[0], times: 1_000)
        await lanes.stop()
        let runs = repeater.runs.load(ordering: .relaxed)
        #expect(runs == 1_000)
        #expect(await lanes.all[0].result { 1 } == nil)
    }

    @Test("closes its connections when it stops")
    func closesConnections() async throws {
        let server = try await TestServer()
        let client = try await server.greeted()
        await server.stop()
        #expect(try await client.reply() == nil)
        #expect(server.intake.seen.disconnected == 1)
    }
}
