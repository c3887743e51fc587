import Bounces
import MailValues
import SenderPolicy
import SmallFiles

/// The file of `chappe allow add --file`.
typealias SenderFile = ColumnFile<ListedSender>

struct ListedSender: ColumnValue {
    static let columnTitles = [
        "sender", "senderaddress", "senderemail", "absender", "expéditeur", "email", "emailaddress",
        "emailadresse",
        "mailaddress", "mailadresse", "adresseemail", "courriel", "senderdomain", "domain", "domaine",
        "address", "mail",
    ]

    let scope: AddressScope

    init?(cell: String) {
        let words = cell.split(whereSeparator: \.isWhitespace)
        let text = words.count > 1 && words[1].first == "#" && cell.last != ">" ? String(words[0]) : cell
        let written =
            AddressFile.address(text)?.description ?? String(text.dropFirst(text.hasPrefix("*.") ? 2 : 0))
        guard !written.unicodeScalars.contains("\u{FFFD}"), let scope = AddressScope(written),
            Self.endsLikeDomain(scope.description)
        else { return nil }
        self.scope = scope
    }

    static func isResembled(by cell: String) -> Bool { cell.utf8.contains(0x40) || endsLikeDomain(cell) }

    /// Other gateways export allowed and blocked senders as one table. All of its rows would get the same action.
    static func refuseMixedActions(in file: [UInt8]) throws(FileText.Problem) {
        let kinds: [Set<String>] = [
            ["allow", "allowed", "accept", "permit", "whitelist", "allowlist"],
            ["block", "blocked", "deny", "reject", "blacklist", "blocklist"],
        ]
        var seen: [Int: Int] = [:]
        for line in try FileText(file).lines where line.octets.first != 0x23 {
            let cells = line.octets.split(omittingEmptySubsequences: false) { ",;\t".utf8.contains($0) }
            for (column, cell) in cells.enumerated() where !cell.contains(0x2E) {
                let word = String(decoding: cell, as: UTF8.self).lowercased().filter(\.isLetter)
                guard let kind = kinds.firstIndex(where: { $0.contains(word) }) else { continue }
                guard seen.updateValue(kind, forKey: column) ?? kind == kind else {
                    throw FileText.Problem(
                        line: line.number,
                        message: "the table has both allowed and blocked senders; save them as two files")
                }
            }
        }
    }

    /// False for a number or a date, which another column may have.
    private static func endsLikeDomain(_ text: String) -> Bool {
        text.lastIndex(of: ".").map { text[$0...].dropFirst().first?.isLetter == true } ?? false
    }
}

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
