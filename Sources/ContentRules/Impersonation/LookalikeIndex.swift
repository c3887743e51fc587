import MailValues
import MessageAnalysis

/// Finds the protected domain that a host imitates.
struct LookalikeIndex: Sendable {
    private struct Protected {
        let domain: String
        let label: String
        let skeleton: [UInt8]
    }

    /// Shorter names are too often one letter away from an unrelated name.
    private let typoLengthLeast: Int
    /// By the first and by the last two octets of the skeleton. One typing error leaves one of these unchanged.
    private var candidates: [Int: [Protected]] = [:]
    private var domains: Set<String> = []

    init(typoLengthLeast: Int) { self.typoLengthLeast = typoLengthLeast }

    mutating func insert(_ host: HostName) {
        guard domains.insert(host.registrableDomain).inserted else { return }
        let entry = Protected(
            domain: host.registrableDomain, label: host.mainLabel, skeleton: Self.skeleton(host.mainLabel))
        for key in Self.keys(entry.skeleton) { candidates[key, default: []].append(entry) }
    }

    /// The same name under another top-level domain is no imitation: it often has the same owner.
    func imitation(_ host: HostName) -> String? {
        guard !domains.isEmpty, host.address == nil, !domains.contains(host.registrableDomain) else {
            return nil
        }
        let label = host.mainLabel
        let skeleton = Self.skeleton(label)
        for key in Self.keys(skeleton) {
            for entry in candidates[key] ?? [] where entry.label != label {
                let isTypo =
                    entry.skeleton.count >= typoLengthLeast && Self.differByOneEdit(entry.skeleton, skeleton)
                if isTypo || entry.skeleton == skeleton { return "\(host.name) resembles \(entry.domain)" }
            }
        }
        return embeddedDomain(host).map { "\(host.name) is not in \($0)" }
    }

    /// `example.org.other.test` and `example-org.test`.
    private func embeddedDomain(_ host: HostName) -> String? {
        let name = Array(host.name.utf8)
        let end = name.count - host.registrableDomain.utf8.count + host.mainLabel.utf8.count
        let start = name.prefix(max(end, 0)).dropFirst(host.name.hasPrefix("www.") ? 4 : 0)
        guard start.contains(where: { !$0.isAlphanumeric }) else { return nil }
        let labels = start.split(separator: 0x2E).prefix(3).map(\.text)
        let dotted = host.mainLabel.utf8.map { $0 == 0x2D ? 0x2E : $0 }.text
        return [labels.prefix(2).joined(separator: "."), labels.joined(separator: "."), dotted].first(
            where: domains.contains)
    }

    private static func skeleton(_ label: String) -> [UInt8] {
        Array(Skeleton.of(label.hasPrefix("xn--") ? Domain(label).uLabel.name : label).utf8)
    }

    private static func keys(_ skeleton: [UInt8]) -> [Int] {
        guard skeleton.count >= 4 else { return [] }
        return [
            skeleton.prefix(2).reduce(0) { $0 << 8 | Int($1) },
            skeleton.suffix(2).reduce(1) { $0 << 8 | Int($1) },
        ]
    }

    /// One letter is added, removed or replaced, or two neighbours are swapped.
    private static func differByOneEdit(_ first: [UInt8], _ second: [UInt8]) -> Bool {
        guard abs(first.count - second.count) <= 1 else { return false }
        var (left, right) = (first[...], second[...])
        while !left.isEmpty, left.first == right.first {
            (left, right) = (left.dropFirst(), right.dropFirst())
        }
        while !left.isEmpty, left.last == right.last { (left, right) = (left.dropLast(), right.dropLast()) }
        return max(left.count, right.count) == 1 || left.count == 2 && left.elementsEqual(right.reversed())
    }
}

extension HostName {
    /// `example` for `www.example.co.uk`.
    var mainLabel: String { String(Substring(registrableDomain.utf8.prefix { $0 != 0x2E })) }
}
