/// One limit of `pace`, and the setting that it came from.
struct PaceLimit: Hashable {
    enum Field: String, CaseIterable {
        case connections
        case messagesPerConnection = "messages-per-connection"
        case rates
        case connectionRates = "connection-rates"

        fileprivate var isRate: Bool { self == .rates || self == .connectionRates }
        fileprivate var countMost: Int { isRate ? 1_000_000_000 : self == .connections ? 100_000 : 1_000_000 }
    }

    private static let secondsMost = 31 * 86_400

    let field: Field
    /// Nil if there is no limit.
    let count: Int?
    /// The period of a rate.
    private let seconds: Int
    let place: Place
    let setting: String

    /// Reads `10`, `unlimited`, or a rate such as `1,000/hr` or `5/10m`.
    init(_ field: Field, _ text: String, at place: Place, setting: String) throws(Obstacle) {
        (self.field, self.place, self.setting) = (field, place, setting)
        guard text != "unlimited" else {
            (count, seconds) = (nil, 1)
            return
        }
        let (head, period) = text.cut(at: "/") ?? (text, "")
        guard let number = head.trimmed.filter({ $0 != "," && $0 != "_" }).number,
            number == 0 || period.isEmpty != field.isRate,
            let length = period.isEmpty
                ? 1 : Self.seconds(in: period.utf8.first?.isDigit == true ? period : "1" + period)
        else { throw Obstacle(field.isRate ? "it is not a rate such as 100/h" : "it is not a number") }
        guard (1...field.countMost).contains(number), (1...Self.secondsMost).contains(length) else {
            throw Obstacle("Chappe allows 1 to \(field.countMost)" + (field.isRate ? " in 1s to 31d" : ""))
        }
        (count, seconds) = (number, length)
    }

    var text: String {
        guard let count else { return "no limit" }
        let period = String(seconds: seconds)
        return field.isRate
            ? "\(count)/\(period.count == 2 && period.first == "1" ? String(period.dropFirst()) : period)"
            : "\(count)"
    }

    /// The strictest of each field, for the configuration.
    static func strictest(of limits: [PaceLimit]) -> [PaceLimit] {
        Field.allCases.compactMap { field in
            limits.filter { $0.field == field }.min { $0.perSecond < $1.perSecond }
        }
    }

    var entry: YAMLEntry? {
        count == nil
            ? nil : field.isRate ? YAMLEntry(field.rawValue, list: [text]) : YAMLEntry(field.rawValue, text)
    }

    private var perSecond: Double { count.map { Double($0) / Double(seconds) } ?? .infinity }

    /// Reads a duration such as `90m`, `2 hours` or `1d12h`.
    static func seconds(in text: String) -> Int? {
        let units = [
            (1, "s sec secs second seconds"), (60, "m min mins minute minutes"),
            (3600, "h hr hrs hour hours"),
            (86_400, "d day days"), (604_800, "w week weeks"),
        ]
        var (rest, sum) = (text.octets.trimmed, 0)
        repeat {
            let digits = rest.take(while: \.isDigit).text
            rest = rest.trimmed
            let unit = rest.take { !$0.isDigit }.trimmed.text
            guard let number = digits.number, sum < 1 << 40,
                let (length, _) = units.first(where: { $0.1.split(separator: " ").contains(unit[...]) })
            else { return nil }
            sum += number * length
        } while !rest.isEmpty
        return sum
    }
}
