internal import MailValues

/// A length of time as people write it on a command line: `90s`, `1h30m`, `2d`, `1w`, or seconds alone.
package struct Span: Hashable, Sendable, LosslessStringConvertible {
    package var seconds: Int

    package init(seconds: Int) { self.seconds = seconds }

    private static let units: [(letter: Character, seconds: Int)] = [
        ("w", 604_800), ("d", 86_400), ("h", 3600), ("m", 60), ("s", 1),
    ]

    package init?(_ description: String) {
        let hasUnit = description.utf8.last.map { !(0x30...0x39).contains($0) } ?? true
        guard let length = Duration(written: hasUnit ? description : description + "s"),
            length.components.attoseconds == 0
        else { return nil }
        seconds = Int(length.components.seconds)
    }

    /// In the largest unit that divides it: `2h`, `90s`.
    package var description: String {
        let unit = Self.units.first { seconds != 0 && seconds % $0.seconds == 0 } ?? ("s", 1)
        return "\(seconds / unit.seconds)\(unit.letter)"
    }
}
