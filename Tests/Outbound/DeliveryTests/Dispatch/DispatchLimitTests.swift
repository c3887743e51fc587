import MailValues
import QueueEngine
import Testing

@testable import Delivery

@Suite("Dispatch under random events")
struct DispatchLimitTests {
    @Test("every limit is reached and none is exceeded, and every entry finishes exactly once")
    func limits() {
        var reached: Set<RandomRun.Limit> = []
        for seed in UInt64(1)...20 { reached.formUnion(RandomRun(seed: seed).run().reached) }
        #expect(reached == Set(RandomRun.Limit.allCases))
    }

    @Test("the same seed gives the same actions")
    func replay() { #expect(RandomRun(seed: 99).run().log == RandomRun(seed: 99).run().log) }
}

/// Sends mail of two pools to twelve domains at six sites, four of which belong to one provider.
private final class RandomRun {
    enum Limit: CaseIterable {
        case total, site, provider, firstConnection, unknown, probes, lookUps, unrecorded, settlers, transfers
    }

    private let seed: UInt64
    private let driver: DispatchDriver
    private var random: SplitMix
    private var reached: Set<Limit> = []
    private var messageCount = 0
    private var entryCount = 0
    private var finishedCount = 0
    private var poolSources: [SourceAddress] = [.standard, .standard]

    init(seed: UInt64) {
        var settings = DeliverySettings.example
        settings.limits.connectionsTotal = 9
        settings.limits.connectionsPerSite = 3
        settings.limits.connectionsPerProvider = 4
        settings.limits.openingUnknown = 1
        settings.limits.openingNewest = 1
        settings.limits.openingSlow = 1
        settings.limits.openingProbes = 1
        settings.limits.openingProbesSlow = 1
        settings.limits.resolvingQuick = 2
        settings.limits.resolvingSlow = 1
        settings.transferOctetLimit = 4 * TransferRoom.octetsMost
        self.seed = seed
        random = SplitMix(seed: seed)
        driver = DispatchDriver(settings: settings, seed: seed)
        driver.observe = { [unowned self] in check($0) }
    }

    func run() -> (reached: Set<Limit>, log: [String]) {
        movePool()
        for _ in 0..<1_500 {
            randomEvent()
            checkJobs()
        }
        drain()
        return (reached, driver.log)
    }

    // MARK: Events

    private func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }

    private func randomEvent() {
        switch draw(200) {
        case 0..<35: mail()
        case 35..<50: finishLookUp(mayFail: true)
        case 50..<140:
            let worker = driver.connections.keys.sorted().randomElement(using: &random)
            if let worker { advance(worker, mayFail: true) }
        case 140..<180: commit()
        case 180..<184: if driver.settlerCount > 0 { driver.settle() }
        case 184..<199:
            driver.mayDeliver = draw(10) > 0
            driver.wait(.seconds([1, 1, 3, 40][draw(4)]))
        default: movePool()
        }
    }

    private func mail() {
        let domains = Set((0...draw(2)).map { _ in "\(draw(12)).example" }).sorted()
        messageCount += 1
        entryCount += domains.count
        driver.mail(
            messageCount, to: domains, pool: messageCount % 2, octets: messageCount % 3 == 0 ? 1 << 20 : 100)
    }

    private func movePool() {
        let source = address("203.0.113.\(1 + draw(2))")
        poolSources[1] = .fixed(source)
        driver.move(pool: 1, to: source)
    }

    private func site(of domain: Domain) -> Int { (Int(domain.name.prefix { $0 != "." }) ?? 0) / 2 }

    private func finishLookUp(mayFail: Bool) {
        guard let domain = driver.lookUps.randomElement(using: &random) else { return }
        if mayFail, draw(8) == 0 { return driver.lookUpFailed(domain, isPermanent: draw(2) == 0) }
        let site = site(of: driver.state.scheduler.domain(domain))
        driver.found(domain, host: "mx\(site)", provider: site < 4 ? "big" : nil)
    }

    private func advance(_ worker: Int, mayFail: Bool) {
        let fails = mayFail && draw(4) == 0
        switch driver.connections[worker]?.phase {
        case .opening: if fails { driver.failed(worker) } else { driver.opened(worker) }
        case .sending:
            if fails, draw(2) == 0 {
                driver.closed(worker)
            } else {
                driver.answered(worker, isDelivered: !fails)
            }
        case .closing: driver.closed(worker)
        case .waiting, nil: break
        }
    }

    private func commit() {
        guard !driver.commits.isEmpty else { return }
        let index = draw(driver.commits.count)
        if driver.commits[index].isFinal { finishedCount += 1 }
        driver.committed(at: index)
    }

    /// Without further failures, the queue must become empty and all counters must return to zero.
    private func drain() {
        driver.mayDeliver = true
        for _ in 0..<1_000 where finishedCount < entryCount || !driver.state.hasNothingRunning {
            driver.wait(.seconds(10))
            while !driver.lookUps.isEmpty { finishLookUp(mayFail: false) }
            for worker in driver.connections.keys.sorted() { advance(worker, mayFail: false) }
            checkJobs()
            while driver.settlerCount > 0 { driver.settle() }
            while !driver.commits.isEmpty { commit() }
        }
        let tiers = [driver.state.resolving, driver.state.openingUnknown, driver.state.openingProbes]
        var counts = tiers.flatMap { [$0.quickCount, $0.slowCount, $0.reservedCount] }
        counts += [driver.state.scheduler.entryCount, driver.state.workers.count]
        counts += [driver.state.reachableCount, driver.state.providerCounts.count]
        #expect(counts.allSatisfy { $0 == 0 }, "seed \(seed)")
        #expect(finishedCount == entryCount, "seed \(seed)")
    }

    // MARK: Checks

    private func check(_ limit: Limit, _ count: Int, atMost most: Int) {
        if count == most { reached.insert(limit) }
        if count > most { Issue.record("seed \(seed): \(limit) is \(count), the limit is \(most)") }
    }

    private func check(_ connection: DispatchDriver.Connection) {
        guard case .sending(let work) = connection.phase else { return checkNew(connection) }
        #expect(connection.host == "mx\(site(of: work.domain))", "seed \(seed)")
        #expect(connection.source == poolSources[Int(work.id.low % 2)], "seed \(seed)")
        let senders = driver.connections.values.count { $0.phase == connection.phase }
        let isBeingRecorded = driver.commits.contains { $0.slot == work.slot }
        #expect(senders == 1 && !isBeingRecorded && driver.mayDeliver, "seed \(seed)")
    }

    /// The first connection to an unknown or dead site has its own limits instead of total and provider.
    private func checkNew(_ new: DispatchDriver.Connection) {
        let limits = driver.state.settings.limits
        let sameSource = driver.connections.values.filter { $0.source == new.source }
        let atSite = sameSource.count { $0.host == new.host }
        let inShare = driver.connections.values.count { $0.share == new.share }
        switch new.share {
        case .reachable:
            check(.site, atSite, atMost: limits.connectionsPerSite)
            check(.total, inShare, atMost: limits.connectionsTotal)
            guard let provider = new.provider else { return }
            check(
                .provider, sameSource.count { $0.provider == provider }, atMost: limits.connectionsPerProvider
            )
        case .unknown:
            check(.firstConnection, atSite, atMost: 1)
            check(
                .unknown, inShare, atMost: limits.openingUnknown + limits.openingNewest + limits.openingSlow)
        case .probe:
            check(.firstConnection, atSite, atMost: 1)
            check(.probes, inShare, atMost: limits.openingProbes + limits.openingProbesSlow)
        }
    }

    private func checkJobs() {
        let limits = driver.state.settings.limits
        check(.lookUps, driver.lookUps.count, atMost: limits.resolvingQuick + limits.resolvingSlow)
        let large = driver.connections.values.count {
            if case .sending(let work) = $0.phase { work.isLarge } else { false }
        }
        check(.transfers, large, atMost: 3)
        check(.settlers, driver.settlerCount, atMost: DispatchState.settlerLimit)
        guard let worker = driver.commits.last?.worker else { return }
        check(
            .unrecorded, driver.commits.count { $0.worker == worker },
            atMost: driver.state.settings.unrecordedPerConnection)
    }
}
