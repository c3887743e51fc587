import ContentRules
import FilterValues
import MailValues
import MessageAnalysis

private let own = OwnNames(domains: ["example.org"], people: [Person("Jane Doe")!])

/// The first line is a rule, as keys and values with tabs between them. The second is a host name, the rest a message.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let lines = Array(UnsafeBufferPointer(start: data, count: count)).split(separator: 0x0A, maxSplits: 2)
    guard lines.count == 3 else { return 0 }
    _ = try? OwnNames(people: PeopleFile(Array(lines[2])).people)
    let texts = lines[0].split(separator: 0x09).map {
        RuleEntry.Text(String(decoding: $0, as: UTF8.self), line: 1)
    }
    let fields = stride(from: 1, to: texts.count, by: 2).map {
        RuleEntry.Field(key: texts[$0 - 1], values: [texts[$0]])
    }
    let entry = RuleEntry(file: "f", name: .init("a.b", line: 1), fields: fields)
    var brands = Brands()
    try? brands.add(entry)
    guard let rules = try? RuleSet((try? [RuleDefinition(entry)]) ?? [], brands: brands) else { return 0 }
    let host = String(decoding: lines[1], as: UTF8.self)
    var context = MailContext(receivedAt: Timestamp(seconds: 1_800_000_000))
    (context.client, context.helloName, context.reverseName) = (
        IPAddress("192.0.2.7"), host, .confirmed(host)
    )
    let view = MessageView(MessageOctets(Array(lines[2])))
    for finding in rules.examine(view, context: context, circumstances: [], own: own).findings {
        precondition(!finding.evidence.utf8.contains(0x0A), "evidence is one line")
    }
    return 0
}
