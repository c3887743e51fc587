import AdminProtocol
import BlockLists
import DNSRecords
import MailValues
import Services
import SourceAddresses
import Synchronization
import Telemetry
import TestSupport

@testable import SourceWatch

/// Three members that watch 192.0.2.1 to 192.0.2.6, two on each, in the list `bl.example`.
final class WatchFixture {
    final class Delivery: SourceUser {
        let report = Mutex(SourceReport())
        let conditions = Mutex<[IPAddress: SourceCondition]>([:])

        func takeSourceReport() -> SourceReport { report.withLock { exchange(&$0, with: SourceReport()) } }
        func apply(_ new: [IPAddress: SourceCondition]) { conditions.withLock { $0 = new } }
    }

    let cluster = FakeCluster(members: 3)
    let events = EventCollector()
    let deliveries = [Delivery(), Delivery(), Delivery()]
    /// One per member, so that a test sees who asks.
    let resolvers = (0..<3).map { _ in
        ZoneResolver { $0.addresses["2.0.0.127.bl.example"] = [.v4(0x7F00_0002)] }
    }
    private(set) var watches: [SourceWatch] = []
    var running = [0, 1, 2]

    static func address(_ number: Int) -> IPAddress { .v4(0xC000_0200 + UInt32(number)) }

    init(missing: IPAddress? = nil, _ adjust: (inout SourceSettings) -> Void = { _ in }) {
        var settings = SourceSettings()
        var list = DNSList(name: "bl")
        (list.zone, list.removal, list.answers) = (
            "bl.example", "https://bl.example/remove", [.init(finding: "list.bl")]
        )
        (settings.lists, settings.interval) = ([list], .seconds(60))
        for number in 1...6 {
            settings.addresses[Self.address(number), default: .init()].node = Domain(
                "node\((number + 1) / 2)")
        }
        settings.pools["default"] = .init(settings.addresses.mapValues { _ in 1 })
        adjust(&settings)
        for index in 0..<3 {
            let context = ServiceContext(
                store: MemoryQueue(), cluster: cluster[index], events: events,
                clock: { [clock = cluster.clock] in clock.now })
            watches.append(
                SourceWatch(
                    context, delivery: deliveries[index], resolver: resolvers[index],
                    hasAddress: { $0 != missing }))
            watches[index].adopt(settings, hostname: Domain("node\(index + 1)"))
            watches[index].prepare()
        }
    }

    func zone(_ change: (inout ZoneResolver.Zone) -> Void) {
        for resolver in resolvers { resolver.change(change) }
    }

    func list(_ numbers: Int..., as answer: UInt32? = 0x7F00_0002) {
        zone {
            for number in numbers { $0.addresses["\(number).2.0.192.bl.example"] = answer.map { [.v4($0)] } }
        }
    }

    /// Runs the members for so many seconds, in steps.
    func run(_ seconds: Int, step: Int = 1) async {
        for _ in 0..<seconds / step {
            cluster.clock.advance(by: .seconds(step))
            for index in running {
                for round in watches[index].dueRounds(watches[index].refresh()) {
                    await watches[index].perform(round)
                }
            }
            for index in running { watches[index].refresh() }
        }
    }

    func condition(_ number: Int, on member: Int = 2) -> SourceCondition? {
        deliveries[member].conditions.withLock { $0[Self.address(number)] }
    }

    /// The addresses that a member does not use.
    func unused(on member: Int = 2) -> [Int] {
        (1...6).filter { condition($0, on: member)?.isUsable(for: nil) == false }
    }

    func problems(on member: Int = 2) -> [String] {
        watches[member].problems.map { "\($0.severity.rawValue): \($0.what)" }
    }
}
