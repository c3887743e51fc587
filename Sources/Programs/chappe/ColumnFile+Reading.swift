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
            guard !octets.starts(with: [0x50, 0x4B, 3, 4]) else {
                throw Complaint("this is a workbook or an archive; save the table as CSV")
            }
            try check(octets)
            self = try Self(octets)
        } catch { throw Complaint("\(path): \(error)", .usage) }
        if let used = titles.first, titles.count > 1 {
            let others = titles.dropFirst().joined(separator: ", ")
            screen.warn(Table.harmless("chappe: \(path): read the column \(used), and ignored \(others)"))
        }
        for (lines, why) in [
            (badLines, "without exactly one address"), (commentedRows, "as comments, which begin with #"),
        ]
        where !lines.isEmpty {
            let first = lines.prefix(10).map(String.init).joined(separator: ", ")
            screen.warn("chappe: \(path): skipped \(Wording.count(lines.count, "line")) \(why): \(first)")
        }
        guard !addresses.isEmpty else {
            throw Complaint(
                "\(path) has no address; write one per line, or name the CSV column `email`", .usage)
        }
    }
}
