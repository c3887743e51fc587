package import FilterValues

/// A linear classifier for each kind of fluent fraud. `Model` rates such mail as good, because it reads like a letter.
package struct FraudModel: Sendable, Equatable {
    /// ops/model/fraud.py has the same order.
    enum Kind: String, CaseIterable {
        case request = "a false request for a payment, gift cards or a favour"
        case callback = "a false charge with a number to call"
        case login = "a lure to a login page on a trusted host"
        case qr = "a lure to scan a QR code"
    }

    /// The rules of this cause look for the same signs, so only the strongest counts.
    package static let findingKind = FindingKind(
        "model.fraud", weight: 7.5, cause: "pretext",
        summary: "The wording resembles a known kind of fraud")
    /// Covers the layout of the file and the meaning of the features.
    package static let version: UInt32 = 1
    private static let exempt: Circumstances = [.ownClient, .mailingList, .bounce]

    private let biases: [Double]
    /// The value of one step of the weights.
    private let unit: Double
    /// From the highest sum of a kind to points.
    private let points: Curve
    private let weights: WeightTable

    package init(file: [UInt8]) throws(ModelFileError) {
        try self.init(content: ModelFile.content(of: file, signature: "chappe fraud", version: Self.version))
    }

    /// Reads what follows the checksum: the biases, the unit, the curve and the weight table.
    package init(content: ArraySlice<UInt8>) throws(ModelFileError) {
        var file = ModelFile(rest: content)
        biases = try file.fractions(Kind.allCases.count)
        unit = try file.fractions(1)[0]
        points = try file.curve()
        weights = try file.weights()
    }

    /// Nil unless this model gives more points than the spam model. Both read the same words, so the finding has only
    /// the difference.
    package func finding(
        for features: @autoclosure () -> FraudFeatures, circumstances: Circumstances, spamPoints: Double
    ) -> Finding? {
        guard circumstances.isDisjoint(with: Self.exempt) else { return nil }
        let (kind, sum) = likeliest(features())
        guard points[sum] > max(spamPoints, 0) else { return nil }
        return Finding(
            Self.findingKind.name, weight: min(points[sum] - spamPoints, Self.findingKind.weight),
            evidence: "resembles \(kind.rawValue)", cause: Self.findingKind.cause)
    }

    private func likeliest(_ features: FraudFeatures) -> (kind: Kind, sum: Double) {
        // The buckets of one key lie side by side, in at most two cache lines.
        weights.prefetchBuckets(of: features.keys)
        weights.prefetchBuckets(
            of: features.keys, shift: UInt32(Kind.allCases.count - 1) * WeightTable.neighbourDistance)
        var best = (kind: Kind.request, sum: -Double.infinity)
        for (index, kind) in Kind.allCases.enumerated() {
            // All kinds share one table, and each has its own keys in it. ops/model/fraud.py has the same distance.
            let shift = UInt32(index) * WeightTable.neighbourDistance
            let sum = features.keys.reduce(biases[index]) { sum, keys in
                let steps = keys.reduce(0) { $0 + weights[($1 + shift) & 0xFF_FFFF] }
                return sum + unit * Double(steps) / Double(keys.count + 3).squareRoot()
            }
            if sum > best.sum { best = (kind, sum) }
        }
        return best
    }
}
