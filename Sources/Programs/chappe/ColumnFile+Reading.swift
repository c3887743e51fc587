import Bounces
import MailValues
import SmallFiles

extension ColumnFile {
    /// Reads a file, or standard input for `-`, and warns about the lines that it skips.
    init(path: String, on screen: Screen, check: ([UInt8]) throws -> Void = { _ in }) throws {
        do {
            let limit = Self.octetsMost
            let octets =
                try path == "-"
                ? SmallFile.read(0, limitOctets: limit) : SmallFile(path).read(limitOctets: limit)
            try check(octets)
            self = try Self(octets)
        } catch { throw Complaint("\(path): \(error)", .usage) }
        if !badLines.isEmpty {
            let first = badLines.prefix(10).map(String.init).joined(separator: ", ")
            screen.warn(
                "chappe: \(path): skipped \(Wording.count(badLines.count, "line")) without exactly one address: \(first)"
            )
        }
        guard !addresses.isEmpty else {
            throw Complaint(
                "\(path) has no address; write one per line, or name the CSV column `email`", .usage)
        }
    }
}
