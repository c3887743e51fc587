import FilterValues
import MailValues
import Testing

@Suite("What the filter knows about a transaction")
struct MailContextTests {
    @Test("the targets of one alias count as one recipient")
    func aliases() {
        let boxes = ["anna", "bob", "carl", "info"].map { Mailbox(localPart: $0, domain: Domain("a.test")) }
        var context = MailContext(receivedAt: Timestamp(seconds: 0))
        context.recipients = Array(boxes.prefix(3))
        #expect(context.givenRecipientCount == 3)
        context.aliases = [0: boxes[3], 1: boxes[3]]
        #expect(context.givenRecipientCount == 2)
    }
}
