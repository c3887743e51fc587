import AdminProtocol
import CustomerObjects
import Intake
import MailValues
import RoutingPolicy
import Services

/// Gives `chappe route` the answers that a session would get.
struct RecipientCheckService: Service {
    /// Lookups are limited for each client.
    private static let client = IPAddress.v4(0x7F00_0001)

    let intake: IntakeFlow

    var operations: [AdminOperation] {
        [Routes.recipientCheck.answer { await answer(try RecipientQuestion($0)) }]
    }

    private func answer(_ question: RecipientQuestion) async -> RecipientQuestion.Answer {
        switch question {
        case .check(let check):
            return .init(refusal: intake.policy.relay.refusal(by: check) ?? intake.refusal(by: check))
        case .exists(let mailbox, let source):
            return .init(exists: await intake.lookUp(mailbox, source: source, client: Self.client))
        }
    }
}
