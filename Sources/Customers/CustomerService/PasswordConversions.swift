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

    /// A change waits for a writer. If it is refused, the account keeps its hash until a later login.
    func run(_ service: CustomerService) async {
        await wakeup.run(pause: Self.pause) {
            let changes = Array(waiting.withLock { exchange(&$0, with: [:]) }.values)
            let outcomes = await service.change(
                changes, by: Self.author, reason: "convert the imported hash", isBulk: true)
            for (change, outcome) in zip(changes, outcomes)
            where [.unavailable, .unconfirmed].contains(outcome.problem?.code) {
                waiting.withLock { $0.merge([change.body.text("name"): change]) { newer, _ in newer } }
                wakeup.request()
            }
        }
    }
}
