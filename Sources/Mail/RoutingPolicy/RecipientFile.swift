package import MailValues

/// A file of recipients that the node reads again when it changes.
package struct RecipientFile: Sendable {
    package static let octetsLargest = 256 << 20
    /// In a small list, half of the recipients can leave at once.
    package static let lostLeast = 10

    package let path: String
    package let domain: Domain
    package let countLeast: Int?
    /// The set that the relay policy uses.
    package let recipients: RecipientSet
    /// `SmallFile.version` before it was last read.
    package var version: [Int]?

    package init(path: String, domain: Domain, countLeast: Int?, recipients: RecipientSet, version: [Int]?) {
        (self.path, self.domain, self.countLeast) = (path, domain, countLeast)
        (self.recipients, self.version) = (recipients, version)
    }

    /// Whether so many recipients are gone that an export has probably failed.
    package static func isEmptied(from old: Int, to new: Int) -> Bool {
        new * 2 < old && (new == 0 || old - new >= lostLeast)
    }

    /// Replaces the recipients, or returns why it does not.
    package func adopt(_ octets: [UInt8]) -> String? {
        let new: RecipientSet
        do { new = RecipientSet(try RecipientList(parsing: octets, domain: domain).localParts) } catch {
            return "line \(error.line): \(error.message)"
        }
        if let countLeast, new.count < countLeast {
            return "it has \(new.count) recipients, and `at-least` is \(countLeast)"
        }
        if countLeast == nil, Self.isEmptied(from: recipients.count, to: new.count) {
            return "it had \(recipients.count) recipients and now has \(new.count)"
        }
        recipients.replace(with: new)
        return nil
    }
}
