import MailValues
import QueueEngine
import SourceAddresses
import TestSupport
import Testing

@testable import Delivery

@Suite("The memory of transfers") struct TransferRoomTests {
    @Test("a tenant leaves room for others, and all stay within the limit")
    func shares() {
        var room = TransferRoom(octets: 16 * TransferRoom.octetsMost)
        let counts = (UInt16(0)..<5).map { tenant in
            let domain = DomainIndex(rawValue: UInt32(tenant))
            return (0..<20).count { number in
                guard !room.mustWait(domain, in: .init(tenant: tenant), rank: .ordinary) else { return false }
                room.enter(
                    .init(
                        domain: domain, share: .init(tenant: tenant), messageOctets: 9 << 20,
                        since: DispatchDriver.start),
                    worker: 20 * Int(tenant) + number)
                return true
            }
        }
        #expect(counts == [11, 3, 1, 1, 0])
    }

    @Test("waiting large messages cause no work, and a small one passes them", arguments: [0, 1])
    func waiting(pool: Int) {
        let driver = withOnePlace()
        driver.offer(1...1, to: "slow.example", pool: pool)
        driver.offer(2...501, to: "quick.example", pool: pool)
        #expect(driver.connections.values.map(\.host) == ["slow.example"])
        driver.log = []
        for _ in 0..<30 { driver.wait(.seconds(1)) }
        #expect(driver.log.isEmpty && driver.state.status.waiting == 0)
        #expect(driver.state.status.waitingForMemory == 500)
        driver.offer(502...502, to: "quick.example", pool: pool, octets: Scheduler.largeOctets - 1)
        #expect(driver.sending.keys.sorted() == [1, 502])
    }

    @Test("a domain keeps its place only for one turn", arguments: [0, 1])
    func turns(pool: Int) throws {
        let driver = withOnePlace()
        driver.offer(1...1, to: "slow.example", pool: pool)
        driver.offer(11...13, to: "quick.example", pool: pool)
        driver.offer(2...3, to: "slow.example", pool: pool)
        driver.wait(TransferRoom.turn)
        for number: UInt64 in [1, 11, 12, 13, 2, 3] {
            #expect(Array(driver.sending.keys) == [number])
            driver.answered(try #require(driver.sending[number]), isDelivered: true)
            driver.committed(at: 0)
            driver.connectAll()
            driver.wait(DispatchState.round)
            driver.connectAll()
        }
        #expect(driver.state.status.messages == 0)
    }

    @Test("a mailing with short transfers and open connections lets another domain connect and send")
    func slowConnection() throws {
        let driver = withOnePlace()
        driver.offer(1...50, to: "bulk.example", pool: 0)
        driver.offer(51...51, to: "invoice.example", pool: 0)
        // The mailing has its present turn, is first in line, and gets a third turn while the other domain connects.
        for number: UInt64 in 1...6 {
            driver.wait(.seconds(3))
            driver.answered(try #require(driver.sending[number]), isDelivered: true)
            driver.committed(at: 0)
            for _ in 0..<2 { driver.wait(DispatchState.round) }
            driver.connectAll()
            if driver.sending[51] != nil { break }
        }
        #expect(Array(driver.sending.keys) == [51])
    }

    @Test("the line goes by rank and then by age, and each rank gets one turn in ten")
    func line() {
        var room = TransferRoom(octets: 0)
        for number: UInt32 in 0..<30 {
            let rank: MailStream.Rank = number < 10 ? .bulk : number < 20 ? .ordinary : .urgent
            _ = room.mustWait(DomainIndex(rawValue: number), in: .init(), rank: rank)
        }
        let turns = (0..<10).map { _ in room.callNext(in: .init())?.rawValue }
        #expect(turns == [20, 21, 22, 23, 10, 24, 25, 26, 27, 0])
    }

    @Test("domains whose mail is gone do not delay the next one")
    func emptyDomains() throws {
        let driver = withOnePlace()
        for number in 1...20 { driver.offer(number...number, to: "\(number).example", pool: 0) }
        for domain in driver.state.transfers.waiting
        where driver.state.scheduler.domain(domain).name != "20.example" {
            if let slot = driver.state.scheduler.take(from: domain) { driver.state.scheduler.finish(slot) }
        }
        driver.answered(try #require(driver.sending[1]), isDelivered: true)
        driver.wait(DispatchState.round)
        driver.connectAll()
        #expect(Array(driver.sending.keys) == [20])
    }

    @Test("one round calls a bounded number of domains whose mail is gone")
    func longLine() {
        let driver = withOnePlace()
        for number in 1...DispatchState.transferCallsPerRound + 11 {
            driver.offer(number...number, to: "\(number).example", pool: 0)
        }
        for domain in driver.state.transfers.waiting {
            if let slot = driver.state.scheduler.take(from: domain) { driver.state.scheduler.finish(slot) }
        }
        _ = driver.state.transfers.leave(worker: driver.sending[1] ?? 0)
        driver.state.giveTransferTurns(now: DispatchDriver.start)
        #expect(driver.state.transfers.waiting.count == 10)
    }

    @Test("overdue mail expires if its line does not move, and its destination is not blamed")
    func expiry() throws {
        let driver = withOnePlace()
        driver.offer(1...1, to: "slow.example", pool: 0)
        driver.offer(2...2, to: "quick.example", pool: 0)
        driver.wait(.seconds(30 * 86_400))
        #expect(driver.settlerCount == 0)
        driver.wait(DispatchState.stallLongest)
        let outcomes = driver.state.nextPendingOutcomes()
        let work = try #require(outcomes?.first?.work)
        #expect(work.id.low == 2 && outcomes?.map(\.cause) == [.overdue])
        #expect(driver.state.memoryObstacle(of: work.slot)?.reply.code == 451)
    }

    /// Pool 1 has two addresses.
    private func withOnePlace() -> DispatchDriver {
        var settings = DeliverySettings.example
        settings.transferOctetLimit = 1
        settings.pools.pools["1"] = SourcePools.Pool([address("203.0.113.1"): 1, address("203.0.113.2"): 1])
        return DispatchDriver(settings: settings, seed: 1)
    }
}

extension DispatchDriver {
    /// The workers by the number of their message.
    fileprivate var sending: [UInt64: Int] {
        connections.reduce(into: [:]) {
            if case .sending(let work) = $1.value.phase { $0[work.id.low] = $1.key }
        }
    }

    fileprivate func offer(
        _ numbers: ClosedRange<Int>, to domain: String, pool: Int, octets: Int = Scheduler.largeOctets
    ) {
        for number in numbers { mail(number, to: [domain], pool: pool, octets: octets) }
        for index in lookUps { found(index, host: domain, provider: nil) }
        connectAll()
    }

    fileprivate func connectAll() {
        while let worker = connections.filter({ $1.phase == .opening }).keys.min() { opened(worker) }
    }
}
