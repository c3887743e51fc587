import MailValues
import SourceAddresses
import Testing

@Suite("Choosing a source address")
struct SourceTableTests {
    private let a = IPAddress.v4(1)
    private let b = IPAddress.v4(2)
    private let c = IPAddress.v6(high: 1, low: 3)
    private let big = SourceTable.Target(provider: "Big")
    private let small = SourceTable.Target(provider: "mx.small.example")
    private let listed = Reply(554, EnhancedStatus(5, 7, 1), "blocked using bl.example")

    private func table(_ fallback: SourcePools.Pool.Fallback = .hold) -> SourceTable {
        var pools = SourcePools()
        pools.pools = ["default": .init([a: 6, b: 3, c: 1], fallback: fallback), "bulk": .init([b: 1])]
        return SourceTable(pools)
    }

    private func condition(_ change: (inout SourceCondition) -> Void) -> SourceCondition {
        var condition = SourceCondition()
        change(&condition)
        return condition
    }

    private func shares(_ rotation: Rotation, of count: Int, from start: UInt32 = 0) -> [Int] {
        var turn = start
        let picks = (0..<count).map { _ in rotation.next(&turn) }
        return [a, b, c].map { address in picks.count { $0 == address } }
    }

    @Test("any 100 messages in a row follow the weights", arguments: [0, 12_345, .max] as [UInt32])
    func weights(start: UInt32) {
        var table = table()
        let found = shares(table.rotation(of: 0, to: big), of: 100, from: start)
        #expect(zip(found, [60, 30, 10]).allSatisfy { abs($0 - $1) <= 2 }, "\(found)")
    }

    @Test("a returning address gets a part of its weight")
    func returning() {
        var table = table()
        _ = table.adopt([a: condition { $0.percent = 10 }])
        #expect(abs(shares(table.rotation(of: 0, to: big), of: 460)[0] - 60) <= 2)
    }

    @Test("only addresses of a family that the hosts have are used")
    func family() {
        var table = table()
        #expect(table.rotation(of: 0, to: .init(provider: "x", hasV6: false)).addresses == [a, b])
        #expect(table.rotation(of: 0, to: .init(provider: "x", hasV4: false)).addresses == [c])
    }

    @Test("a pool keeps its number, and one that does not exist uses the default pool")
    func numbers() {
        var table = table()
        let (bulk, gone) = (table.number(of: "bulk"), table.number(of: "gone"))
        #expect(table.rotation(of: bulk, to: big).addresses == [b])
        #expect(table.rotation(of: gone, to: big).addresses == [a, b, c])
        table.adopt(SourcePools())
        #expect(table.number(of: "bulk") == bulk && table.pool(bulk) == nil)
        for number in 0..<SourceTable.namesMost { _ = table.number(of: "\(number)") }
        #expect(table.number(of: "one more") == 0)
    }

    @Test("if all are listed, a pool holds its mail or uses the least bad, but never a suspended one")
    func allListed() {
        let conditions = [
            a: condition { $0.listedPoints = 40 }, b: condition { $0.listedPoints = 15 },
            c: condition { $0.isSuspended = true },
        ]
        var (holding, sending) = (table(), table(.leastBad))
        #expect(holding.adopt(conditions) == [a, b, c])
        #expect(holding.adopt(conditions) == nil)
        _ = sending.adopt(conditions)
        #expect(holding.rotation(of: 0, to: big).addresses.isEmpty)
        #expect(sending.rotation(of: 0, to: big).addresses == [b])
        _ = sending.note(.init(of: b, by: big.provider, listed), causedBy: nil)
        #expect(sending.rotation(of: 0, to: big).addresses == [a])
    }

    @Test("a refusal applies to one provider, and lasts until the watch has taken it over")
    func refusal() {
        var table = table()
        let isNew = table.note(.init(of: a, by: big.provider, listed), causedBy: nil)
        #expect(isNew && table.adopt([a: SourceCondition()]) == nil)
        #expect(table.rotation(of: 0, to: big).addresses == [b, c])
        #expect(table.rotation(of: 0, to: small).addresses == [a, b, c])
        #expect(table.takeReport().refusals.map(\.provider) == ["big"])
        #expect(table.adopt([a: SourceCondition()]) == [])
        #expect(table.rotation(of: 0, to: big).addresses == [a, b, c])
    }

    @Test("one message takes out one address, and a flood of refusals is cut off")
    func bounds() {
        var table = table()
        let id = QueueID(at: Timestamp(seconds: 1), entropyHigh: 0, entropyLow: 1)
        #expect([a, b].map { table.note(.init(of: $0, by: "big", listed), causedBy: id) } == [true, false])
        for number in 0..<1000 { _ = table.note(.init(of: b, by: "\(number)", listed), causedBy: nil) }
        #expect(table.takeReport().refusals.count == SourceTable.refusalsMost)
    }

    @Test("an address that the operator forces is used although it is listed and refused")
    func forced() {
        var table = table()
        _ = table.adopt([a: condition { ($0.listedPoints, $0.isForced) = (40, true) }])
        let isNew = table.note(.init(of: a, by: big.provider, listed), causedBy: nil)
        #expect(!isNew && table.isUsable(a, for: big))
    }
}
