import AdminProtocol
import Services
import Synchronization
import Testing
import Timers

@Suite("The list of services", .timeLimit(.minutes(10)))
struct ServiceListTests {
    private final class Log: Sendable {
        private let entries = Mutex<[String]>([])

        func add(_ text: String) { entries.withLock { $0.append(text) } }
        func take() -> [String] { entries.withLock { exchange(&$0, with: []) } }
    }

    private struct Probe: Service {
        let name: String
        let log: Log

        var problems: [NodeStatus.Problem] { [.init(.ok, name)] }
        var operations: [AdminOperation] { [Get(name, "A test.").answer { _ in true }] }

        func prepare() { log.add("prepare \(name)") }

        func run() async {
            _ = await Wakeup().wait { false }
            // The next service must not stop meanwhile.
            for _ in 0..<(name == "a" ? 100 : 0) { await Task.yield() }
            log.add("end \(name)")
        }
    }

    private let list = ServiceList<Int>()
    private let log = Log()

    init() {
        for (name, stage) in [
            ("a", ServiceList<Int>.Stage.afterDelivery), ("b", .first), ("c", .afterDelivery),
        ] {
            list.add(Probe(name: name, log: log), stops: stage) { [log] in log.add("\(name) gets \($0)") }
        }
    }

    @Test("settings, preparation, problems and operations follow the order of the list")
    func order() {
        list.adopt(7)
        list.prepare()
        #expect(log.take() == ["a gets 7", "b gets 7", "c gets 7", "prepare a", "prepare b", "prepare c"])
        #expect(list.problems.map(\.what) == ["a", "b", "c"])
        #expect(list.operations.map(\.route.path) == ["a", "b", "c"])
    }

    @Test("a stage stops only its own services, each after the one before has ended")
    func stages() async {
        list.start()
        list.cancel(.first)
        await list.stop(.first)
        await list.stop(.afterSessions)
        #expect(log.take() == ["end b"])
        await list.stop(.afterDelivery)
        #expect(log.take() == ["end a", "end c"])
    }
}
