import AdminProtocol
import MailValues
import VirusProtocols

/// The database files that one download left. It is sent to members and stored beside the files.
struct Manifest: Codable, Sendable {
    struct File: Codable, Sendable, Hashable {
        var name: String
        var sizeOctets: Int
        var sha256: [UInt8]
    }

    static let filesMost = 1000
    static let sizeOctetsLargest = 4 << 30
    private static let extensions = Set(
        "cvd cld cud sign hdb hsb hdu hsu mdb msb mdu msu ndb ndu ldb ldu cdb idb pdb gdb wdb crb imp pwdb ftm fp sfp ign2 yar yara"
            .split(separator: " "))

    var downloadedAt: Moment?
    var files: [File] = []

    /// Members can read and write only files with such names.
    static func isDatabase(_ name: String) -> Bool {
        let parts = name.split(separator: ".")
        return isPlain(name) && name != DatabaseDirectory.ignoreFile && parts.count > 1
            && extensions.contains(parts[parts.count - 1])
    }

    static func isPlain(_ name: String) -> Bool {
        (3...200).contains(name.count) && name.first != "."
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
    }

    func check() throws {
        guard !files.isEmpty else { throw ScannerFailure("there are no database files") }
        if let file = files.first(where: { !Self.isDatabase($0.name) }) {
            throw ScannerFailure("\(file.name.printable(limit: 80)) is not a database file")
        }
        guard files.count <= Self.filesMost,
            files.allSatisfy({ (0...Self.sizeOctetsLargest).contains($0.sizeOctets) }),
            files.reduce(0, { $0 + $1.sizeOctets }) <= Self.sizeOctetsLargest
        else {
            throw ScannerFailure(
                "the database has more than \(Self.filesMost) files or \(Self.sizeOctetsLargest >> 30) GiB")
        }
    }
}
