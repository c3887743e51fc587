import AdminProtocol
import MailValues
import Testing

@testable import Figures

@Suite("Sheets of figures")
struct SheetTests {
    private let one = Counts(sent: 1, afterMilliseconds: 2000)
    private let key = SheetKey(
        Period(.hour, number: 48), .tenant, "acme", tenantStart: Timestamp(seconds: 9), run: 7)

    private func sent(in sheet: Sheet, where isWanted: (Row) -> Bool) -> Int {
        sheet.rows.filter { isWanted($0.key) }.reduce(0) { $0 + $1.value[.sent] }
    }

    @Test("a batch is the same after it is sent, and a cut one has no sheet")
    func coding() throws {
        var (sheet, batch) = (Sheet(), [UInt8]())
        sheet.add(one, to: Row(mailing: "März", provider: "google", pool: "default"), as: .tenant)
        sheet.add(Counts(.bounced, 300), to: Row(provider: "google", reply: "550 5.1.1"), as: .tenant)
        SheetBatch.append(key, sheet.octets, to: &batch)
        let read = try #require(SheetBatch.sheets(in: batch[...]).first)
        #expect(read.key == key && read.sheet == sheet && Sheet.total(in: sheet.octets) == sheet.total)
        #expect(key.octets.starts(with: SheetKey.prefix(key.period, group: key.group)))
        for end in batch.indices { #expect(SheetBatch.sheets(in: batch[..<end]).isEmpty) }
    }

    @Test(
        "ever new mailings, addresses and domains fill no sheet, and a provider's count stays exact",
        arguments: [false, true])
    func bounded(isShort: Bool) {
        var sheet = Sheet()
        for number in 0..<1500 {
            let provider = number % 3 == 0 ? "google" : "mx\(number).example"
            let row = Row(
                mailing: "m\(number)", provider: provider, pool: "a", address: "192.0.2.\(number % 250)")
            sheet.add(one, to: row, as: .tenant, isShort: isShort)
        }
        #expect(sheet.rows.count <= (isShort ? Sheet.rowsAssured : Sheet.rowsWithMailingMost) + 2)
        #expect(sheet.total[.sent] == 1500 && sent(in: sheet) { $0.provider == "google" } == 500)
        #expect(Set(sheet.rows.keys.map(\.provider)).count <= Sheet.domainsMost + 2)
        #expect(sheet.rows.keys.count { $0.address != Row.other } <= Sheet.rowsWithAddressMost)
    }

    @Test("many addresses leave room for the mailings")
    func sharedPool() {
        var sheet = Sheet()
        for number in 0..<1000 {
            sheet.add(
                one, to: Row(mailing: "m\(number / 100)", provider: "google", address: "a\(number)"),
                as: .tenant)
        }
        for number in 0..<10 { #expect(sent(in: sheet) { $0.mailing == "m\(number)" } == 100) }
    }

    @Test("further replies keep their codes, and further pools share the last row")
    func lastResorts() {
        var (replies, pools) = (Sheet(), Sheet())
        for number in 0..<600 {
            replies.add(
                Counts(.deferred, 1), to: Row(provider: "google", reply: "421 4.7.0 x\(number)"), as: .address
            )
            pools.add(one, to: Row(provider: "google", pool: "p\(number)"), as: .address)
        }
        #expect(
            replies.rows[Row(provider: "google", reply: "421 4.7.0")]?[.deferred] == 600 - Sheet.repliesMost
                - 1)
        #expect(pools.rows.count == Sheet.rowsMost && pools.total[.sent] == 600)
    }

    @Test("in a day's sheet, the largest mailing keeps its name")
    func summing() {
        var rows = Dictionary(uniqueKeysWithValues: (0..<700).map { (Row(mailing: "m\($0)"), one) })
        rows[Row(mailing: "z")] = Counts(.sent, 50)
        let sheet = Sheet(summing: rows, as: .tenant)
        #expect(sheet.rows[Row(mailing: "z")]?[.sent] == 50 && sheet.total[.sent] == 750)
    }

    @Test("the groups beyond the limit add up to the total, and an earlier tenant of the name is left out")
    func report() {
        var (query, sheet) = (FigureQuery(days: [key.period.day]), Sheet())
        (query.wanted, query.by, query.limit) = ([.tenant: "acme", .provider: "google"], .mailing, 1)
        for name in ["a", "b", "b", "c"] {
            sheet.add(one, to: Row(mailing: name, provider: "google"), as: .tenant)
        }
        sheet.add(one, to: Row(mailing: "a", provider: "yahoo"), as: .tenant)
        query.tenantSince = key.tenantStart
        var sum = FigureSum(query, steps: key.period.hours)
        sum.add(sheet, at: key)
        sum.add(sheet, at: SheetKey(key.period, .tenant, "acme", run: 7))
        let report = sum.report
        #expect(report.groups.map { "\($0.name) \($0.figures.sent)" } == ["b 2", "(other) 2"])
        #expect(
            report.steps[0].sent == 4 && report.total.delays[1] == 4
                && report.total.meanSecondsToDelivery == 2)
    }

    @Test("another member's counts cannot overflow a sum")
    func overflow() {
        var counts = Counts(.sent, .max)
        for _ in 0..<100 { counts.add(counts) }
        #expect(counts.progress > 0 && FigureReport.Figures(counts).sent > 0)
    }
}
