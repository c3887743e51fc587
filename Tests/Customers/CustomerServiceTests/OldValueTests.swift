import CustomerObjects
import MailValues
import Testing

@testable import CustomerService

@Suite("The old values in the log")
struct OldValueTests {
    private func entry(
        _ old: ObjectRecord.Fields, _ new: ObjectRecord.Fields, count: Int = 1
    ) throws -> LogEntry {
        let now = Timestamp(seconds: 0)
        func records(_ fields: ObjectRecord.Fields) -> [ObjectRecord] {
            (0..<count).compactMap {
                ObjectRecord(
                    .init(.domain, "d\($0).example", tenant: nil), tenant: "acme",
                    .init(version: 1, at: now, by: ""), fields)
            }
        }
        let directory = CustomerDirectory { now }
        directory.apply(records(old))
        var entry = LogEntry(LogPosition(), at: now, records: records(new))
        entry.describeFields(replacing: directory)
        return try #require(LogEntry(octets: entry.octets[...]))
    }

    @Test("have no secret, and a tenant gets only the fields that it can read")
    func values() throws {
        let changes = try entry(
            ["recipients": ["anna", "bob"], "ldap": ["inner"], "httpToken": ["one"]],
            ["recipients": ["anna", "carl"], "httpToken": ["two"]]
        ).fieldChanges
        let rows: [[String?]] = [
            ["recipients", "bob", "carl", "acme"], ["ldap", "inner", nil, nil], ["httpToken", nil, nil, nil],
        ]
        #expect(changes.map { [$0.field, $0.old, $0.new, $0.tenant] } == rows)
    }

    @Test("are cut at their limits")
    func limits() throws {
        let long = try entry(["recipients": (0..<1000).map { "user\($0)" }], [:], count: 10)
        #expect(long.fieldChanges.first?.old?.count == FieldChange.valueOctetsMost)
        #expect(long.fieldTexts.joined().utf8.count <= LogEntry.fieldOctetsMost)
        #expect(try entry(["tagAt": ["4"]], [:], count: 30).fieldChanges.count == LogEntry.objectsDescribed)
    }
}
