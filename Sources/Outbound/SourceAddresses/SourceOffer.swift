import MailValues

/// What one member tells the others about its source addresses, so that they can move mail to it.
package struct SourceOffer: Sendable, Equatable, Codable {
    package enum Standing: String, Sendable, Codable {
        case open
        /// It accepts no mail from members now, because it is drained or cannot deliver.
        case closed
        /// It hands its whole queue over.
        case leaving
    }

    package struct Pool: Sendable, Equatable, Codable {
        /// By address. Suspended addresses, and those that the host lacks, are left out.
        package var weights: [String: Int] = [:]
        /// The providers at which all of them wait for a pause, a warm-up or a daily limit.
        package var resting: [String] = []
        /// The entries for this pool that the member has accepted since its start.
        package var accepted = 0

        package init() {}

        var parsedWeights: [IPAddress: Int] {
            weights.reduce(into: [:]) { parsed, pair in
                guard let address = IPAddress(pair.key) else { return }
                parsed[address] = min(max(pair.value, 1), SourcePools.Pool.weightHighest)
            }
        }
    }

    package var standing = Standing.open
    package var pools: [String: Pool] = [:]

    package init() {}
}
