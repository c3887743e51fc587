import FilterPolicy
import FilterValues
import Glibc
import MailValues
import NodeConfiguration

/// What the filter derives from one configuration. A message keeps the plan that it started with.
final class FilterPlan: Sendable {
    /// The usual threshold for tagging, and its rate. It applies if there is no model.
    private static let usual = (rate: 0.002, points: 5.0)
    /// The model's test mail is too few to measure a lower rate.
    private static let rateLowestMeasured = 0.0005
    /// Where nothing is measured, a tenth of the rate is taken to need this many more points.
    private static let pointsPerDecade = 5.0

    let filter: FilterConfiguration
    let policy: DecisionPolicy
    let contact: String
    /// Nil if authentication is off, or without DNS.
    let senderCheck: SenderCheck?
    let senderRules: SenderRules
    /// In watch mode the filter adds Authentication-Results only if the configuration asks for it.
    let addsAuthenticationResults: Bool
    /// A good message with this score is a false positive for `GoodMailCount`.
    let lowestRejecting: Double

    init(_ configuration: Configuration, _ environment: FilterEnvironment) {
        filter = configuration.filter
        var policy = filter.decision.policy
        policy.thresholds = policy.thresholds.resolved { Self.points(atRate: $0, configuration.filter.model) }
        let contact = filter.decision.contact ?? configuration.postmaster
        policy.contacts = [contact, configuration.postmaster]
        self.policy = policy
        self.contact = contact.description.printable(limit: 254)
        senderCheck = SenderCheck(configuration, environment)
        senderRules = SenderRules(configuration)
        addsAuthenticationResults =
            filter.mode == .on || configuration.isGiven("filter.authentication.enabled")
        lowestRejecting = policy.thresholds.lowestRejecting ?? .infinity
    }

    private static func points(atRate rate: Double, _ model: ModelConfiguration) -> Double {
        if let measured = model.threshold(falsePositiveRate: rate) { return measured }
        let known =
            model.threshold(falsePositiveRate: rateLowestMeasured).map {
                (rate: rateLowestMeasured, points: $0)
            } ?? usual
        return max(1, known.points + pointsPerDecade * log10(known.rate / rate))
    }
}
