import MailValues

/// A line of main.cf, master.cf or a table, with its continuation lines.
struct LogicalLine {
    let number: Int
    var octets: ArraySlice<UInt8>

    /// Postfix ignores such a line. Only the first one of a file can be one.
    var continuesNothing: Bool { octets.first?.isBlank == true }

    /// Empty lines and comments do not end a logical line.
    static func all(in file: SourceFile) throws(ImportError) -> [LogicalLine] {
        var lines: [LogicalLine] = []
        for line in try file.text().lines {
            guard let first = line.octets.first(where: { !$0.isBlank }), first != 0x23 else { continue }
            // Postfix has no comments at the end of a line, so text behind a `#` can be part of a password.
            if line.isGuess, !line.octets.contains(" #".utf8), !line.octets.contains("\t#".utf8) {
                throw ImportError(file.place(line.number), FileText.guessRemedy)
            }
            if line.octets.first?.isBlank == true, !lines.isEmpty {
                lines[lines.count - 1].octets += line.octets
            } else {
                lines.append(LogicalLine(number: line.number, octets: ArraySlice(Array(line.octets))))
            }
        }
        return lines
    }
}

extension String {
    /// The items of a Postfix list. Separators inside `{…}` do not count.
    func words(separators: String = ",") -> [String] {
        var depth = 0
        return octets.split { octet in
            if octet == 0x7B { depth += 1 } else if octet == 0x7D, depth > 0 { depth -= 1 }
            return depth == 0 && (octet.isBlank || octet.isOne(of: separators))
        }.map(\.text)
    }

    /// `text` for `{ text }`.
    var withoutBraces: String {
        var rest = octets
        guard let content = rest.takeGroup(), rest.isEmpty else { return self }
        return content.trimmed.text
    }
}
