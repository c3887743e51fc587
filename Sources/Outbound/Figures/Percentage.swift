/// A share as people write it: `0.3%`.
package struct Percentage: Sendable, Comparable, LosslessStringConvertible {
    private let value: Double

    package init(_ value: Double) { self.value = value }

    init(_ part: Int, of whole: Int) { value = Double(part) * 100 / Double(max(whole, 1)) }

    package init?(_ text: String) {
        guard text.last == "%", let value = Double(text.dropLast()), (0...100).contains(value) else {
            return nil
        }
        self.value = value
    }

    package var description: String {
        let text = "\((value * 1000).rounded() / 1000)"
        return (text.hasSuffix(".0") ? text.dropLast(2) : text[...]) + "%"
    }

    package static func < (left: Self, right: Self) -> Bool { left.value < right.value }
}
