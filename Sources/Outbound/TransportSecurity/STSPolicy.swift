import DNSRecords
import MailValues

/// A domain's MTA-STS policy (RFC 8461 §3.2).
package struct STSPolicy: Sendable, Hashable, Codable {
    package enum Mode: String, Sendable, Codable, CaseIterable { case enforce, testing, none }

    package struct Invalid: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// RFC 8461 §3.3.
    package static let octetsLongest = 65_536
    package static let maxAgeLongest = 31_557_600

    package let mode: Mode
    /// Host names. `*.example.org` matches one label.
    package let mx: [String]
    /// In seconds.
    package let maxAge: Int

    /// Also reads what web servers really serve: a byte order mark, blank lines, and spaces around names.
    package init(_ octets: [UInt8]) throws(Invalid) {
        let text = String(
            decoding: octets.starts(with: [0xEF, 0xBB, 0xBF]) ? octets[3...] : octets[...], as: UTF8.self)
        var values: [Substring: [Substring]] = [:]
        for line in text.split(whereSeparator: \.isNewline) {
            let parts = line.split(separator: ":", maxSplits: 1).map(\.trimmed)
            if parts.count == 2 { values[parts[0], default: []].append(parts[1]) }
        }
        guard values["version"]?.first == "STSv1" else {
            throw Invalid(description: "it lacks `version: STSv1`")
        }
        guard let mode = values["mode"]?.first.flatMap({ Mode(rawValue: String($0)) }) else {
            throw Invalid(description: "its `mode` is not enforce, testing or none")
        }
        guard let age = values["max_age"]?.first, age.utf8.count <= 10, let seconds = UInt(age) else {
            throw Invalid(description: "its `max_age` is not a number of seconds")
        }
        self.mode = mode
        maxAge = min(Int(seconds), Self.maxAgeLongest)
        mx = values["mx", default: []].compactMap { pattern in
            let prefix = pattern.hasPrefix("*.") ? "*." : ""
            return DNSName.normalized(String(pattern.dropFirst(prefix.count))).map { prefix + $0 }
        }
        guard mode == .none || !mx.isEmpty else { throw Invalid(description: "it has no valid `mx` line") }
    }

    /// RFC 8461 §4.1.
    package func allows(host: String) -> Bool {
        mx.contains(host) || host.firstIndex(of: ".").map { mx.contains("*" + host[$0...]) } == true
    }

    /// The policy as a report quotes it (RFC 8460 §4.5).
    package var lines: [String] {
        ["version: STSv1", "mode: \(mode.rawValue)"] + mx.map { "mx: \($0)" } + ["max_age: \(maxAge)"]
    }
}
