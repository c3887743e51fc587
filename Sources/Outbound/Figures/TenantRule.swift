/// The settings `tenant-watch`: what happens to a tenant with too many complaints or bounces.
package struct TenantRule: Sendable, Equatable {
    package enum Measure: String, Codable, Sendable, CaseIterable { case complaints, bounces }
    package enum Action: String, Codable, Sendable, CaseIterable { case warn, move, pause }

    /// Nil means never.
    package struct Limits: Sendable, Equatable {
        package var warn: Percentage?
        package var move: Percentage?
        package var pause: Percentage?

        subscript(action: Action) -> Percentage? {
            switch action {
            case .warn: warn
            case .move: move
            case .pause: pause
            }
        }
    }

    /// A limit that a tenant has passed.
    package struct Excess: Codable, Sendable, Equatable {
        package var action: Action
        package var measure: Measure
        package var count: Int
        package var recipients: Int

        package var rate: Percentage { Percentage(count, of: recipients) }
    }

    /// The present hour and those before it.
    package static let hourCount = 24

    /// Gmail and Yahoo ask senders to stay below this.
    package var complaints = Limits(warn: Percentage(0.3))
    package var bounces = Limits(warn: Percentage(5))
    package var recipientsLeast = 1000
    package var pool: String?

    package init() {}

    package func uses(_ action: Action) -> Bool { complaints[action] ?? bounces[action] != nil }

    /// For each action, the first measure that is above its limit.
    ///
    /// Only bounces for addresses that do not exist count. Others may be the fault of an address that tenants share.
    package func excesses(in counts: Counts) -> [Excess] {
        let measures: [(Measure, Limits, count: Int, of: Int)] = [
            (.complaints, complaints, counts[.complaints], counts[.sent]),
            (.bounces, bounces, counts[.invalid], counts[.sent] + counts[.bounced]),
        ]
        return Action.allCases.compactMap { action in
            measures.lazy.compactMap { measure, limits, count, recipients -> Excess? in
                let excess = Excess(action: action, measure: measure, count: count, recipients: recipients)
                guard let limit = limits[action], recipients >= recipientsLeast else { return nil }
                return excess.rate > limit ? excess : nil
            }.first
        }
    }
}
