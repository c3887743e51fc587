/// An attachment, or a file inside one.
package struct FileEntry: Sendable, Equatable {
    package enum Trait: UInt8, Sendable {
        case archive = 1
        /// An Office, OpenDocument or similar file. Its members are its components.
        case document
        case encrypted, macros, automaticMacros
        /// A PDF with JavaScript.
        case script
        /// A PDF that starts a program, or disguises its keywords.
        case launch
        case damaged, exceedsLimits
        /// Macros that can start programs, download or write files.
        case systemCalls
        /// An HTML or SVG file, and what it does.
        case page, activePage, asksForPassword, buildsFile, redirects
        /// A text with uuencoded files.
        case text
        /// An encrypted PDF. Most open without a password.
        case sealed
        /// It may contain files in a form that is not read.
        case unexamined
        /// Some of its pictures were not searched for QR codes, or the libraries for that are missing.
        case picturesLeftOut, librariesMissing
    }

    /// Of a longer name, the end is kept.
    static let nameOctetsLongest = 255

    package var name: String
    /// 0 for the attachment. In a list, an entry is inside the nearest earlier one of lower depth.
    package var depth = 0
    /// The usual extension for the content, whatever the name is; empty if it is not known.
    package var type = ""
    package var traits: Set<Trait> = []

    /// Name, depth, type and traits, each followed by NUL.
    static func encode(_ entries: [FileEntry]) -> [UInt8] {
        var octets: [UInt8] = []
        for entry in entries {
            octets += entry.name.utf8.filter { $0 != 0 }.suffix(nameOctetsLongest)
            octets += "\0\(entry.depth)\0\(entry.type)\0".utf8
            octets += entry.traits.map(\.rawValue) + [0]
        }
        return octets
    }

    /// The octets are untrusted: a file may have taken over the process that wrote them.
    static func decode(_ octets: [UInt8]) -> [FileEntry]? {
        let fields = octets.split(
            separator: 0, maxSplits: 4 * FileLimits.entriesMost, omittingEmptySubsequences: false)
        guard fields.count > 1, fields.count % 4 == 1, fields.allSatisfy({ $0.count <= nameOctetsLongest })
        else { return nil }
        func text(_ index: Int) -> String { String(decoding: fields[index], as: UTF8.self) }
        var entries: [FileEntry] = []
        for index in stride(from: 0, to: fields.count - 1, by: 4) {
            guard let depth = Int(text(index + 1)), (0...FileLimits.nestingDeepest).contains(depth) else {
                return nil
            }
            entries.append(
                FileEntry(
                    name: text(index), depth: depth, type: text(index + 2),
                    traits: Set(fields[index + 3].compactMap(Trait.init))))
        }
        return entries
    }
}
