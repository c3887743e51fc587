import MailValues
import SmallFiles

/// A file that a backup or a repair leaves in the store's directory. The next start begins a new epoch and
/// holds all messages.
struct StoreMarker: Equatable, Sendable {
    static let fileName = "held"

    /// `restore` or `repair`.
    var by: String
    var reason: String

    static let restore = StoreMarker(
        by: "restore", reason: "restored from a backup: the message may have been delivered since")
    static let repair = StoreMarker(
        by: "repair", reason: "recovered by a repair: the message may have been delivered already")

    var text: String { "\(by)\n\(reason)\n" }

    init(by: String, reason: String) {
        self.by = by
        self.reason = reason
    }

    /// An unreadable marker still marks.
    init(parsing text: String) {
        let lines = text.split(separator: "\n")
        by = lines.first.map { String($0).printable(limit: 64) } ?? "restore"
        reason = lines.dropFirst().first.map { String($0).printable(limit: 256) } ?? Self.restore.reason
    }

    /// Durably: a copy whose marker is lost would deliver everything a second time.
    func write(into directory: String) -> Bool {
        (try? SmallFile("\(directory)/\(Self.fileName)").replace(with: Array(text.utf8))) != nil
    }
}
