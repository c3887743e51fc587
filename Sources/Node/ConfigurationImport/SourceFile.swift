import MailValues

/// A file of another mail server, as it was saved.
package struct SourceFile: Sendable {
    package var path: String
    package var octets: [UInt8]

    package init(path: String, octets: [UInt8]) {
        self.path = path
        self.octets = octets
    }

    func place(_ line: Int?) -> Place { Place(file: path, line: line) }

    /// Text that is not UTF-8 is allowed only behind a `#`, because in a value its meaning would be a guess.
    func text() throws(ImportError) -> FileText {
        guard octets.count <= ImportLimits.fileOctets else {
            throw ImportError(place(nil), "it is larger than \(ImportLimits.fileOctets >> 20) MiB; split it")
        }
        let text: FileText
        do { text = try FileText(octets) } catch { throw ImportError(place(error.line), error.message) }
        for line in text.lines where line.isGuess {
            if line.octets.prefix(while: { $0 != 0x23 }).contains(where: { $0 >= 0x80 }) {
                throw ImportError(place(line.number), FileText.guessRemedy)
            }
        }
        return text
    }
}
