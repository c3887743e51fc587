import MailValues

/// Finds text that is not UTF-8. It is allowed in comments, but in a value its meaning would be a guess.
enum ForeignText {
    static func problems(in text: FileText) -> [ConfigurationProblem] {
        guard !text.guessedLines.isEmpty else { return [] }
        return text.lines.lazy.filter(\.isGuess).compactMap { line in
            column(ofValueIn: line.text).map {
                ConfigurationProblem(.error, line: line.number, column: $0, FileText.guessRemedy)
            }
        }
    }

    /// The column of the first non-ASCII character outside a comment.
    private static func column(ofValueIn line: String) -> Int? {
        var quote: Unicode.Scalar?
        var previous: Unicode.Scalar = " "
        for (index, letter) in line.unicodeScalars.enumerated() {
            if !letter.isASCII { return index + 1 }
            if let open = quote {
                if letter == open { quote = nil }
            } else if letter == "#" && (previous == " " || previous == "\t") {
                return nil
            } else if (letter == "\"" || letter == "'") && " \t[{,:".unicodeScalars.contains(previous) {
                quote = letter
            }
            previous = letter
        }
        return nil
    }
}

/// Finds a character near a syntax error that only looks like YAML punctuation.
enum LookalikePlace {
    static func find(near line: Int, in text: String) -> (place: Place, letter: LookalikeLetter)? {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for number in [line, line - 1] where lines.indices.contains(number - 1) {
            let value = lines[number - 1].prefix { $0 != "#" }.unicodeScalars
            for (column, letter) in value.enumerated() {
                if let found = LookalikeLetter(letter) {
                    return (Place(line: number, column: column + 1), found)
                }
            }
        }
        return nil
    }
}

/// Finds tabs in indentation, which YAML forbids and editors rarely show.
enum TabIndent {
    /// The tab nearest to the line of the syntax error.
    static func place(near line: Int, in text: String) -> Place? {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let near = [line, line + 1, line - 1].filter { lines.indices.contains($0 - 1) }
        for number in near {
            let indent = lines[number - 1].prefix { $0 == " " || $0 == "\t" }
            if let tab = indent.firstIndex(of: "\t") {
                return Place(line: number, column: indent.distance(from: indent.startIndex, to: tab) + 1)
            }
        }
        return nil
    }
}

/// Proposes the YAML form of values that are often written as in Postfix, or on one line.
enum SyntaxRemedy {
    /// Inside braces, YAML reads `a: 1,000` as `a: 1` and the key `000`.
    static func find(forKey name: String) -> String? {
        name.wholeMatch(of: #/\d{3}\w*/#) == nil ? nil : "if it is part of a number, leave out the commas"
    }

    static func find(on number: Int, in text: String) -> String? {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        guard lines.indices.contains(number - 1), lines[number - 1].utf8.count <= 1_000 else { return nil }
        let line = lines[number - 1].prefix { $0 != "#" }
        if let match = line.firstMatch(of: #/[\s,\[]\[([\w.:\-]+)\]([:/]\d+)?/#),
            let end = match.2 ?? (match.1.hasPrefix("::") ? "" : nil)
        {
            let host = match.1
            guard host.contains(":") else { return "did you mean `\(host)\(end)`?" }
            return end.first == ":"
                ? "did you mean `\"[\(host)]\(end)\"`?" : "did you mean `\"\(host)\(end)\"`?"
        }
        guard let match = line.firstMatch(of: #/([\w.\-]+): +(file|smarthost|lmtp): +([^\s,}]+)/#) else {
            return nil
        }
        return "did you mean `\(match.1): {\(match.2): \(match.3.printable(limit: 200))}`?"
    }
}
