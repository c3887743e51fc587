package import FilterValues
package import NodeConfiguration
import SpamModel
import Synchronization

/// Adds the findings of the spam model and the fraud model.
package final class ModelPart: FilterPart {
    /// The content rule that recognises a sender who writes from the domain of its name.
    private static let namedSender = "good.named-sender"

    /// A class, so that a message retains one object instead of every table of the models.
    private final class Settings: Sendable {
        let model: Model
        let fraud: FraudModel?
        let mode: CheckMode

        init?(_ configuration: ModelConfiguration) {
            guard let loaded = configuration.loaded else { return nil }
            (model, fraud, mode) = (loaded, configuration.fraud, configuration.mode)
        }
    }

    private let settings = Mutex<Settings?>(nil)

    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {
        settings.withLock { $0 = Settings(configuration.filter.model) }
    }

    package func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        examine(message, isFromCustomer: false, result: &result)
    }

    /// - Parameter isFromCustomer: Another owner's client writes from its own domain. It earns no bonus by its history,
    ///   so its orders and offers keep the reduced points of outgoing mail.
    func examine(_ message: ExaminedMessage, isFromCustomer: Bool, result: inout CheckResult) {
        guard let settings = settings.withLock({ $0 }) else { return }
        let features = message.sharedFeatures ?? Self.features(of: message, reverseName: result.reverseName)
        let spam = settings.model.finding(
            for: features, circumstances: result.circumstances.union(isFromCustomer ? .ownClient : []),
            isSenderNamed: result.findings.contains { $0.name == Self.namedSender && !$0.isWatched })
        let fraud = settings.fraud?.finding(
            for: FraudFeatures(message.view, features), circumstances: result.circumstances,
            spamPoints: spam.weight)
        for case var finding? in [spam, fraud] {
            finding.isWatched = settings.mode == .watch
            result.findings.append(finding)
        }
    }

    private static func features(of message: ExaminedMessage, reverseName: ReverseName) -> MessageFeatures {
        var context = message.context
        if context.reverseName == .unknown { context.reverseName = reverseName }
        return MessageFeatures(message.view, context: context)
    }
}
