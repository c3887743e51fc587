/// The files in one of the wrappers that mail programs open without asking: winmail.dat and uuencoded text.
///
/// Virus scanners miss some of them, so the node unpacks them itself. Together they are no larger than the wrapper.
package struct PackedFiles: Sendable {
    package struct File: Sendable, Equatable {
        /// A file can have several names, and mail programs differ in which one they use.
        package var names: [String] = []
        package var content: [UInt8] = []
    }

    package static let filesMost = 1000

    package internal(set) var files: [File] = []
    /// The wrapper is damaged or exceeds a limit, so files may be missing.
    package internal(set) var isIncomplete = false

    /// Reads winmail.dat, or else looks for uuencoded files.
    package init(in octets: [UInt8]) {
        if FileFormat(leading: octets) == .tnef {
            readTNEF(octets[...], depth: 0)
        } else {
            readUUEncoded(octets)
        }
    }

    mutating func add(_ file: File) {
        if files.count < Self.filesMost { files.append(file) } else { isIncomplete = true }
    }
}

extension MessageView {
    /// The indices of the parts that may contain packed files. Of a long plain text, the view has only the start.
    package var partsWithPackedFiles: [Int] {
        let plain = texts.filter { $0.html == nil && ($0.isCut || PackedFiles.hasUUEncoded($0.source)) }
        return parts.indices.filter { parts[$0].format == .tnef } + plain.map(\.partIndex)
    }
}
