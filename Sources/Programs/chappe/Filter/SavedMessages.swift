import FilterService
import Glibc
import MailValues
import SmallFiles

/// Finds the messages in a file, an mbox or a directory.
enum SavedMessages {
    typealias Taker = (_ name: String, Result<ArraySlice<UInt8>, Complaint>) throws -> Void

    static let mboxOctetsMost = 2 << 30
    static let messageOctetsMost = 64 << 20
    static let depthMost = 8

    /// Subfolders of a Maildir (`.Sent`, `.Trash`) are left out, because they hold another class of mail.
    static func read(
        _ path: String, octetsMost: Int = messageOctetsMost, depth: Int = 0, _ take: Taker
    ) throws {
        if path != "-", let names = try? Folder(path).names() {
            guard depth < depthMost else {
                return try take(path, .failure(Complaint("directories are nested deeper than \(depthMost)")))
            }
            let isMaildir = names.contains("cur") && names.contains("new")
            for name in isMaildir ? ["cur", "new"] : names.filter({ $0.first != "." }).sorted() {
                try read("\(path)/\(name)", octetsMost: octetsMost, depth: depth + 1, take)
            }
            return
        }
        let octets: [UInt8]
        do throws(SmallFileError) {
            octets =
                try path == "-"
                ? SmallFile.read(STDIN_FILENO, limitOctets: mboxOctetsMost)
                : SmallFile(path).read(limitOctets: mboxOctetsMost)
        } catch { return try take(path, .failure(Complaint("\(error)"))) }
        let messages = ScoreRow.messages(inMbox: ScoreRow.text(of: octets))
        for (number, message) in zip(1..., messages) {
            let name = messages.count == 1 ? path : "\(path), message \(number)"
            try take(
                name,
                message.count > octetsMost
                    ? .failure(Complaint("it is larger than \(octetsMost >> 20) MiB"))
                    : .success(message))
        }
    }
}
