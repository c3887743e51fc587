import AdminProtocol
import FoundationEssentials
import HostProfiles
import MailValues
import Testing

@Suite("Counts between members")
struct SenderCountsTests {
    private let released = """
        {"sender":"account zoë","after":"2026-01-02T03:04:05.678Z","activity":{"messages":1,"recipients":20,
        "newRecipients":3,"bulkRecipients":4,"unknownRecipients":5,"spam":6,"stopped":7,"viruses":8,"traps":9,
        "helloNames":[0,4294967295],"senderDomains":[11],"networks":[12],"countries":["DE","FR"]}}
        """

    @Test("the JSON of version 0.2.0 is read, and every field survives sending")
    func fields() throws {
        var counts = try JSONDecoder().decode(SenderCounts.self, from: Data(released.utf8))
        #expect(counts.activity.traps == 9 && counts.after != nil && counts.evidence == nil)
        var spam = Evidence(.spam, item: .max)
        (spam.template, spam.address, spam.origin) = ("text", "zoë@example.org", "")
        (spam.message, spam.recipients, spam.domain, spam.isClear) = (1, 2, 3, true)
        var virus = Evidence(.virus, item: 0)
        virus.isStopped = true
        (counts.evidence, counts.activity.ownRecipients) = ([spam, virus], 10)
        #expect(SenderCounts(octets: counts.octets) == counts)
        #expect(SenderCounts(octets: counts.octets.dropLast()) == nil)
    }
}
