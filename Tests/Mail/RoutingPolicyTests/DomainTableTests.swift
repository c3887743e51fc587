import MailValues
import RoutingPolicy
import Testing

@Suite("The table of domain patterns")
struct DomainTableTests {
    private func table(_ entries: KeyValuePairs<String, Int>) -> DomainTable<Int> {
        var table = DomainTable<Int>()
        for (pattern, value) in entries { table.insert(value, for: pattern) }
        return table
    }

    @Test("a name and the names below it have their own values, and the last one holds")
    func values() {
        let table = table(["a.example": 0, ".a.example": 2, "A.example": 1, ".b.example": 3, "c.example": 4])
        let names = ["a.example", "x.a.example", "b.example", "x.b.example", "x.c.example"]
        let found: [Int?] = names.map { table.value(for: Domain($0)) }
        #expect(found == [1, 2, nil, 3, nil])
        #expect(table.entries.map(\.value).sorted() == [1, 2, 3, 4])
    }

    @Test("tables with the same entries in another order are equal")
    func equality() {
        let first = table(["a.example": 1, ".a.example": 2])
        #expect(first == table([".a.example": 2, "a.example": 1]))
        #expect(first != table([".a.example": 1, "a.example": 2]))
        #expect(first != table(["a.example": 1]))
    }
}
