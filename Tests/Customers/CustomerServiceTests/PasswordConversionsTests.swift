import AdminProtocol
import CustomerObjects
import MailValues
import Testing

@testable import CustomerService

@Suite("The conversion of imported hashes", .timeLimit(.minutes(10)))
struct PasswordConversionsTests {
    @Test("is repeated if no writer has confirmed it, unless a later login has replaced it")
    func retries() async {
        let stored = CustomerDirectory(clock: { Timestamp(seconds: 0) }).stored
        let conversions = PasswordConversions(stored)
        func logIn(_ name: String, _ verifier: String) {
            stored.conversion(
                ObjectChange(.account, ObjectBody(["name": .text(name), "verifier": .text(verifier)])))
        }
        let problems: [String: AdminProblem.Code] = ["a": .unavailable, "b": .unconfirmed, "c": .refused]
        for name in ["a", "b", "c", "d"] { logIn(name, name) }
        let rounds = AsyncStream.makeStream(of: Set<String>.self)
        let replies = AsyncStream.makeStream(of: Void.self)
        let task = Task {
            await conversions.run(pause: .milliseconds(1)) { changes in
                let verifiers = changes.compactMap { $0.body.text("verifier") }
                rounds.continuation.yield(Set(verifiers))
                for await _ in replies.stream { break }
                return verifiers.map { problems[$0] }
            }
        }
        var sent = rounds.stream.makeAsyncIterator()
        #expect(await sent.next() == ["a", "b", "c", "d"])
        replies.continuation.yield()
        #expect(await sent.next() == ["a", "b"])
        logIn("a", "newer")
        replies.continuation.yield()
        #expect(await sent.next() == ["newer", "b"])
        task.cancel()
        await task.value
    }
}
