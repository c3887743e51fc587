/// Durations as people write them, in the configuration and on command lines.
extension Duration {
    /// Reads numbers with units, the largest first: `1h30m`, `2w`, `500ms`. Nil: it is none, or longer than a hundred
    /// years.
    package init?(written text: some StringProtocol) {
        var rest = text[...]
        var sum: Duration = .zero
        var smallest: Duration?
        repeat {
            let digits = rest.prefix { $0.isASCII && $0.isNumber }
            guard let number = Int64(digits), number <= 1_000_000_000 else { return nil }
            rest = rest.dropFirst(digits.count)
            let letters = rest.prefix { $0.isLetter }
            guard let unit = Self.units.first(where: { $0.name == letters })?.length,
                smallest.map({ unit < $0 }) ?? true
            else { return nil }
            sum += unit * Int(number)
            guard sum <= Self.longest else { return nil }
            smallest = unit
            rest = rest.dropFirst(letters.count)
        } while !rest.isEmpty
        self = sum
    }

    private static let units: [(name: String, length: Duration)] = [
        ("w", .seconds(604_800)), ("d", .seconds(86_400)), ("h", .seconds(3600)), ("m", .seconds(60)),
        ("s", .seconds(1)), ("ms", .milliseconds(1)),
    ]
    /// Enough for mail, and no sum overflows.
    private static let longest: Duration = .seconds(100 * 365 * 86_400)
}
