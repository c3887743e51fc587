package import AdminProtocol

/// The answer to `GET figures`. All counts are recipients.
package struct FigureReport: Codable, Sendable {
    package struct Figures: Codable, Sendable, Equatable {
        package var sent: Int
        /// Each attempt counts.
        package var deferred: Int
        /// It includes `bouncedLater`.
        package var bounced: Int
        /// Another host has accepted the message, so these are in `sent` too.
        package var bouncedLater: Int
        /// Bounces for addresses and domains that do not exist.
        package var invalid: Int
        package var complaints: Int
        package var bouncePercent: Double?
        package var complaintPercent: Double?
        /// From acceptance, or from the start time that the sender has set.
        package var meanSecondsToDelivery: Double?
        /// The recipients in each class of `delayBoundsSeconds`, and last the slower ones.
        package var delays: [Int]

        init(_ counts: Counts) {
            func ratio(_ part: Int, _ whole: Int, times factor: Double) -> Double? {
                whole > 0 ? (Double(part) * factor / Double(whole) * 1000).rounded() / 1000 : nil
            }
            (sent, deferred, complaints) = (counts[.sent], counts[.deferred], counts[.complaints])
            (bouncedLater, invalid, delays) = (counts[.bouncedLater], counts[.invalid], counts.delays)
            bounced = counts[.bounced] + bouncedLater
            bouncePercent = ratio(bounced, sent + counts[.bounced], times: 100)
            complaintPercent = ratio(complaints, sent, times: 100)
            meanSecondsToDelivery = ratio(counts[.milliseconds], sent, times: 0.001)
        }
    }

    package struct Group: Codable, Sendable {
        /// Empty for mail without one.
        package var name: String
        /// The owner of a mailing, if the request names no tenant.
        package var tenant: String?
        package var figures: Figures
    }

    package struct Reply: Codable, Sendable, Equatable {
        /// A `*` stands for addresses and numbers.
        package var text: String
        package var deferred: Int
        package var bounced: Int
    }

    package var schema = AdminAPI.schema
    package var start: Moment
    package var stepSeconds: Int64
    package var delayBoundsSeconds = Counts.delayBoundsSeconds
    package var total: Figures
    /// One for each step from `start`.
    package var steps: [Figures]
    package var by: FigureQuery.Dimension
    /// The largest first.
    package var groups: [Group]
    /// The commonest first.
    package var replies: [Reply]
}

extension Routes {
    package static let figures = Get<FigureReport>(
        "figures?tenant&mailing&provider&pool&address&by&from&to&limit", role: .view, isForTenants: true,
        "Count what became of outgoing mail, by tenant, mailing, provider, pool or address.")
}
