/// Weights are rounded to thousandths before they are added, so that the printed sum adds up.
package enum Points {
    package static let largest = 1_000_000.0

    package static func rounded(_ points: Double) -> Double { Double(thousandths(points)) / 1000 }

    /// With one to three decimals: `5.0`, `-0.125`.
    package static func text(_ points: Double) -> String { rounded(points).description }

    /// With one decimal, rounded down, so that a score below a threshold never prints as above it.
    static func shortText(_ points: Double) -> String {
        ((Double(thousandths(points)) / 100).rounded(.down) / 10).description
    }

    private static func thousandths(_ points: Double) -> Int {
        points.isNaN ? 0 : Int((min(max(points, -largest), largest) * 1000).rounded())
    }
}
