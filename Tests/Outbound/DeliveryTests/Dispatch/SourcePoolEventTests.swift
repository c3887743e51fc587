import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("The pool in an attempt's event")
struct SourcePoolEventTests {
    @Test("only outgoing mail names one", arguments: [true, false], [1, 2])
    func pool(isOwn: Bool, recipientCount: Int) async throws {
        let fixture = DeliveryFixture { $0.isOwnDomain = { isOwn && $0.name == "single.example" } }
        await fixture.run {
            let id = fixture.accept(to: (1...recipientCount).map { "\($0)@single.example" })
            await fixture.until { $0.removed.contains(id) }
        }
        let line = try #require(fixture.events.lines.first { $0.contains(#""kind":"delivery""#) })
        #expect(line.contains(#""source_pool":"default""#) != isOwn)
    }
}
