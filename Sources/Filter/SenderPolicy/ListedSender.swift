package import Bounces
package import MailValues

/// The file of `chappe allow add --file`.
package typealias SenderFile = ColumnFile<ListedSender>

package struct ListedSender: ColumnValue {
    package static let columnTitles = [
        "sender", "senderaddress", "senderemail", "absender", "expéditeur", "from", "email", "emailaddress",
        "emailadresse",
        "mailaddress", "mailadresse", "adresseemail", "courriel", "senderdomain", "domain", "domaine",
        "address", "mail",
    ]

    package let scope: AddressScope

    package init?(cell: String) {
        let words = cell.split(whereSeparator: \.isWhitespace)
        let text = words.count > 1 && words[1].first == "#" && cell.last != ">" ? String(words[0]) : cell
        let written =
            AddressFile.address(text)?.description ?? String(text.dropFirst(text.hasPrefix("*.") ? 2 : 0))
        guard !written.unicodeScalars.contains("\u{FFFD}"), let scope = AddressScope(written),
            Self.endsLikeDomain(scope.description)
        else { return nil }
        self.scope = scope
    }

    package static func isResembled(by cell: String) -> Bool {
        cell.utf8.contains(0x40) || endsLikeDomain(cell)
    }

    private static let actions: [SenderEntry.Kind: Set<String>] = [
        .allow: [
            "allow", "allowed", "accept", "permit", "whitelist", "allowlist", "safe", "trusted", "zulassen",
            "erlauben", "autoriser",
        ],
        .block: [
            "block", "blocked", "deny", "reject", "blacklist", "blocklist", "blockieren", "blockiert",
            "sperren",
            "bloquer",
        ],
    ]

    /// Other gateways export allowed and blocked senders as one table. All of its rows would get the same action.
    ///
    /// - Parameter kind: What the command makes of the rows.
    package static func refuseOtherActions(
        in file: [UInt8], than kind: SenderEntry.Kind
    ) throws(FileText.Problem) {
        let rows = try SenderFile.rows(of: file)
        for separator in ",;\t".utf8 {
            var seen: [Int: (kind: SenderEntry.Kind, count: Int, line: Int)] = [:]
            for line in rows {
                for (column, cell) in CSV.cells(of: line.octets, separator: separator).enumerated()
                where !cell.contains(0x2E) {
                    let word = String(decoding: cell, as: UTF8.self).lowercased().filter(\.isLetter)
                    guard let found = actions.first(where: { $0.value.contains(word) })?.key else { continue }
                    seen[column, default: (found, 0, line.number)].count += 1
                    guard seen[column]?.kind == found else {
                        throw FileText.Problem(
                            line: line.number,
                            message: "the table has both allowed and blocked senders; save them as two files")
                    }
                }
            }
            // A single cell may be a name.
            let columns = seen.values.filter { $0.count * 2 >= rows.count }
            if let other = columns.first, columns.allSatisfy({ $0.kind != kind }) {
                throw FileText.Problem(
                    line: other.line,
                    message:
                        "the table says `\(other.kind.rawValue)`; use `chappe \(other.kind.rawValue)`, or remove that column"
                )
            }
        }
    }

    /// False for a number or a date, which another column may have.
    private static func endsLikeDomain(_ text: String) -> Bool {
        text.lastIndex(of: ".").map { text[$0...].dropFirst().first?.isLetter == true } ?? false
    }
}
