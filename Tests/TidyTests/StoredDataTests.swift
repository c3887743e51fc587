import Testing

@Suite("Stored data")
struct StoredDataTests {
    @Test("the list of stored data has each type that writes notes or a table, so that erasing forgets none")
    func writersAreListed() {
        let page = Checkout.sources(of: "RelayNode") + "/RelayNode.docc/StoredData.md"
        let listed = Set(Checkout.text(page).split(separator: "`"))
        let marks = [
            ".note(key:", "QueueChange.note(", ".copyRecord(key:", "ReplicatedTable(", "environment.table(",
            "Announcer(",
        ]
        for path in Checkout.files(in: "Sources", suffixes: [".swift"])
        where !path.contains("Simulation/")
            && marks.contains(where: { !Checkout.lines(of: path, containing: $0).isEmpty })
        {
            let type = path.split(separator: "/").last?.prefix { $0 != "+" && $0 != "." } ?? ""
            #expect(listed.contains(type), "\(page) must say what erasing does to the records of \(type)")
        }
    }
}
