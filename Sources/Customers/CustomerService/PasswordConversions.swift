import AdminProtocol
import CustomerObjects
import MailValues
import Synchronization
import Timers

/// Stores the verifiers that first logins have made from imported hashes. No login waits for that.
final class PasswordConversions: Sendable {
    private static let author = ChangeAuthor(name: "first login", role: .administrator, tenant: nil)
    /// The logins of this time share one entry of the log.
    private static let pause = Duration.seconds(2)

    /// At most one for each account.
    private let waiting = Mutex<[String?: ObjectChange]>([:])
    private let wakeup = Wakeup()

    init(_ stored: StoredObjects) {
        stored.conversion.set { [self] change in
            waiting.withLock { $0[change.body.text("name")] = change }
            wakeup.request()
        }
    }

    func run(_ service: CustomerService) async {
        await run(pause: Self.pause) {
            await service.change($0, by: Self.author, reason: "convert the imported hash", isBulk: true).map(
                \.problem?.code)
        }
    }

    /// A change waits for a writer. If it is refused, the account keeps its hash until a later login.
    func run(pause: Duration, store: ([ObjectChange]) async -> [AdminProblem.Code?]) async {
        await wakeup.run(pause: pause) {
            let changes = Array(waiting.withLock { exchange(&$0, with: [:]) }.values)
            for (change, problem) in zip(changes, await store(changes))
            where [.unavailable, .unconfirmed].contains(problem) {
                waiting.withLock { $0.merge([change.body.text("name"): change]) { newer, _ in newer } }
                wakeup.request()
            }
        }
    }
}
