import ClusterInterface
import FilterValues
import MailValues
import SenderPolicy
import TestSupport
import Testing

struct GreylistTests {
    private let cluster = FakeCluster(members: 2)

    /// The seconds that the sender still has to wait.
    private func attempt(
        after seconds: Int = 0, at node: Int = 0, from client: String = "192.0.2.1", to: String = "anna",
        text: String = "offer", spf: String? = nil, _ circumstances: Circumstances = [], clockAhead: Int = 0
    ) -> Int64 {
        cluster.clock.advance(by: .seconds(seconds))
        var context = MailContext(receivedAt: cluster.clock.now + .seconds(clockAhead))
        context.client = IPAddress(client)
        context.reversePath = .mailbox(mailbox("news@shop.example"))
        context.recipients = [mailbox("\(to)@us.example")]
        var result = CheckResult()
        (result.spfDomain, result.circumstances) = (spf, circumstances)
        return Greylist().attempt(context, result: result, text: Array(text.utf8), in: cluster[node])?
            .components.seconds ?? 0
    }

    @Test("a retry passes at another node, and the sender is then known until it is forgotten")
    func retry() {
        let waits = [
            attempt(), attempt(after: 100, at: 1), attempt(after: 140, at: 1),
            attempt(to: "bob", text: "new"),
            attempt(from: "203.0.113.9", text: "other"), attempt(after: 36 * 86_400),
        ]
        #expect(waits == [240, 140, 0, 0, 240, 240])
    }

    @Test("a large provider that retries from another network is not delayed for a day")
    func otherAddress() {
        let waits = [
            attempt(), attempt(after: 240, from: "203.0.113.9"), attempt(text: "a", spf: "shop.example"),
            attempt(after: 240, from: "2001:db8::1", text: "b", spf: "shop.example"),
        ]
        #expect(waits == [240, 0, 240, 0])
    }

    @Test("an authenticated login link is never delayed")
    func exempt() {
        let waits = [Circumstances.authenticated, .ownClient, .forwarded, .mailingList].map { attempt($0) }
        #expect(waits == [0, 0, 0, 0])
    }

    @Test("a member whose clock is ahead does not prolong the delay")
    func wrongClock() {
        let waits = [attempt(at: 1, clockAhead: 86_400), attempt(), attempt(after: 240)]
        #expect(waits == [240, 240, 0])
    }
}
