import MailValues
import Pacing
import QueueEngine
import SourceAddresses
import Testing

@testable import Delivery

@Suite("Mail that moves to its source address")
struct MovingTests {
    private let member = NodeID(octets: [UInt8](repeating: 1, count: 32))!
    private let own = address("203.0.113.1")
    private let other = address("203.0.113.2")

    private func driver(
        hasAddress: Bool, _ adjust: (inout DeliverySettings) -> Void = { _ in }
    ) -> DispatchDriver {
        var settings = DeliverySettings.example
        settings.pools.pools["1"] = SourcePools.Pool(hasAddress ? [own: 1] : [:])
        adjust(&settings)
        let driver = DispatchDriver(settings: settings, seed: 1)
        offer(to: driver)
        return driver
    }

    private func offer(to driver: DispatchDriver, _ standing: SourceOffer.Standing = .open) {
        var offer = SourceOffer()
        offer.pools["1", default: .init()].weights[other.description] = 1
        offer.standing = standing
        driver.state.adopt(MemberSources([member: offer]), loads: PoolLoads())
    }

    private func settle(_ driver: DispatchDriver, after wait: Duration = .milliseconds(250)) {
        for wait in [wait, .milliseconds(250)] {
            driver.wait(wait)
            for domain in driver.lookUps { driver.found(domain, host: "mx.big.example", provider: "big") }
        }
    }

    private func moving(_ driver: DispatchDriver) -> [UInt64] {
        let batch = driver.state.unsharedMail(for: [member], countMost: 999, now: driver.now)
        return batch?.messages.map(\.id.low).sorted() ?? []
    }

    private func adopt(_ number: Int, moveCount: UInt8, _ driver: DispatchDriver, due: Timestamp? = nil) {
        var envelope = driver.envelope(number, to: ["big.example"], pool: 1)
        (envelope.adopted, envelope.moveCount) = (.init(member, epoch: 1), moveCount)
        envelope.recipients[0].progress.nextAttempt = due
        driver.step {
            driver.state.arrived(
                envelope, content: [], at: nil, mayDeliver: true, now: driver.now, ahead: .zero, &$0)
        }
    }

    private func list(_ driver: DispatchDriver) {
        var condition = SourceCondition()
        condition.listedPoints = 30
        driver.step { _ = driver.state.adopt([own: condition], &$0) }
    }

    @Test("a node without an address of the pool moves all its mail, and no other mail")
    func withoutAddress() {
        let driver = driver(hasAddress: false)
        for number in 1...3 { driver.mail(number, to: ["big.example"], pool: number == 3 ? 0 : 1) }
        settle(driver)
        #expect(moving(driver) == [1, 2] && driver.connections.values.map(\.source) == [.standard])
    }

    @Test(
        "the member's share goes to the member that the copies were told, and stays if it does not move in time"
    )
    func byWeight() {
        let driver = driver(hasAddress: true)
        let told = (1...200).filter {
            driver.state.likelyMember(for: driver.envelope($0, to: ["big.example"], pool: 1)) == member
        }
        for number in 1...200 { driver.mail(number, to: ["big.example"], pool: 1) }
        settle(driver)
        #expect(moving(driver).map(Int.init) == told && (80...120).contains(told.count))
        #expect(driver.state.scheduler.readyCount == 200 - told.count)
        settle(driver, after: MovingMail.patience + .seconds(1))
        #expect(moving(driver).isEmpty)
    }

    @Test("mail that has moved is due at once, and the weights never move it again")
    func once() {
        let driver = driver(hasAddress: true)
        for number in 1...50 { adopt(number, moveCount: 1, driver, due: driver.now + .seconds(3600)) }
        settle(driver)
        #expect(moving(driver).isEmpty && driver.state.scheduler.readyCount == 50)
    }

    @Test("the mail of a leaving member keeps its time")
    func leaving() {
        let driver = driver(hasAddress: true)
        offer(to: driver, .leaving)
        adopt(1, moveCount: 0, driver, due: driver.now + .seconds(3600))
        settle(driver)
        #expect(driver.state.scheduler.waitingCount == 1 && driver.lookUps.isEmpty)
    }

    @Test("after a listing all mail moves, but a message that has moved often stays ever longer")
    func listed() {
        let driver = driver(hasAddress: true)
        for number in 1...4 { adopt(number, moveCount: UInt8(number), driver) }
        settle(driver)
        list(driver)
        settle(driver)
        #expect(moving(driver) == [1])
        settle(driver, after: MovingMail.stayFirst)
        #expect(moving(driver) == [1, 2])
        settle(driver, after: MovingMail.stayFirst)
        #expect(moving(driver) == [1, 2, 3])
    }

    @Test("mail waits while the member is closed, and moves when it opens")
    func reopened() {
        let driver = driver(hasAddress: false)
        driver.mail(1, to: ["big.example"], pool: 1)
        settle(driver)
        offer(to: driver, .closed)
        settle(driver)
        #expect(moving(driver).isEmpty)
        offer(to: driver)
        settle(driver)
        #expect(moving(driver) == [1])
    }

    @Test("mail moves although a clock that was ahead has made it overdue")
    func overdue() {
        let driver = driver(hasAddress: false)
        let envelope = driver.envelope(1, to: ["big.example"], pool: 1)
        driver.step {
            driver.state.arrived(
                envelope, content: [], at: nil, mayDeliver: true, now: driver.now,
                ahead: .seconds(30 * 86_400), &$0)
        }
        settle(driver)
        driver.settle()
        #expect(driver.commits.count == 1 && moving(driver).isEmpty)
        driver.committed(at: 0)
        #expect(moving(driver) == [1])
    }

    @Test("mail beyond a daily limit moves at most three times, and the members learn of the limit")
    func limited() throws {
        let driver = driver(hasAddress: true) {
            $0.pace.limits["big"] = PaceLimits(rates: [Rate(1, milliseconds: 86_400_000)])
        }
        for number in 1...3 {
            adopt(number, moveCount: UInt8(number == 3 ? MovingMail.movesForLimitsMost : 1), driver)
        }
        settle(driver)
        let worker = try #require(driver.connections.keys.first)
        driver.opened(worker)
        driver.answered(worker, isDelivered: true)
        settle(driver, after: .seconds(20))
        #expect(moving(driver) == [2] && driver.state.offer(now: driver.now).pools["1"]?.resting == ["big"])
        #expect(driver.state.offer(now: driver.now + .seconds(90_000)).pools["1"]?.resting == [])
    }

    @Test("mail for a destination that is down does not move")
    func deadDestination() {
        let driver = driver(hasAddress: true)
        for number in 1...5 { adopt(number, moveCount: 1, driver) }
        for _ in 0..<5 {
            settle(driver)
            for worker in driver.connections.keys { driver.failed(worker) }
        }
        #expect(driver.state.scheduler.waitingCount > 0 && moving(driver).isEmpty)
    }

    @Test("a new rate or a further address retries no deferred mail, but frees the mail that had no address")
    func reload() {
        let driver = driver(hasAddress: false) { $0.pools.pools["default"] = SourcePools.Pool([own: 1]) }
        offer(to: driver, .closed)
        driver.restore(1, to: "big.example", due: driver.now + .seconds(600))
        driver.mail(2, to: ["big.example"], pool: 1)
        settle(driver)
        driver.reload { $0.pace.limits["big"] = PaceLimits(connections: 5) }
        driver.reload { $0.pools.pools["default"]?.weights[other] = 1 }
        settle(driver)
        #expect(driver.state.scheduler.waitingCount == 2 && driver.connections.isEmpty)
        driver.reload { $0.pools.pools["1"]?.weights[other] = 1 }
        settle(driver)
        #expect(
            driver.state.scheduler.waitingCount == 1
                && driver.connections.values.map(\.source) == [.fixed(other)])
    }
}
