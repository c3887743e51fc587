package import MailValues

/// The targets of an alias: separated by commas, with comments and quotes (aliases(5) of Postfix).
package struct AliasTargets: Sendable, Equatable {
    package private(set) var targets: [Alias.Target] = []
    /// What was left out, and why.
    package private(set) var problems: [String] = []

    package init(_ text: some StringProtocol) {
        for item in Self.items(text) { take(item) }
    }

    private mutating func take(_ item: String) {
        // `"|command with spaces"` is quoted as a whole.
        let plain =
            item.utf8.count >= 2 && item.first == "\"" && item.last == "\""
            ? String(item.dropFirst().dropLast()) : item
        let shown = "`\(item.printable(limit: 80))`"
        switch plain.first {
        case "|": problems.append("\(shown) runs a command, which the node does not do; use an address")
        case "/":
            problems.append("\(shown) is a file, and the node does not deliver to files; use an address")
        case ":":
            problems.append(
                "\(shown) is not supported; write the addresses here, with commas between them")
        case "\\":
            problems.append(
                "\(shown) means a mailbox on this machine, and the node has none; use an address")
        default:
            if let target = Alias.Target(Self.address(in: item)) {
                targets.append(target)
            } else {
                problems.append("\(shown) is not an address; separate addresses with commas")
            }
        }
    }

    /// `Anna <anna@example.org>` means what stands in the brackets.
    private static func address(in item: String) -> String {
        guard item.last == ">", let start = item.lastIndex(of: "<") else { return item }
        return String(item[item.index(after: start)...].dropLast())
    }

    /// The text between commas that are in no quotes; a `#` behind a space begins a comment.
    private static func items(_ text: some StringProtocol) -> [String] {
        var items: [[UInt8]] = [[]]
        var isQuoted = false
        var isEscaped = false
        for octet in text.utf8 {
            let last = items.count - 1
            if isEscaped {
                isEscaped = false
            } else if octet == UInt8(ascii: "\\") {
                isEscaped = isQuoted
            } else if octet == UInt8(ascii: "\"") {
                isQuoted.toggle()
            } else if !isQuoted {
                if octet == UInt8(ascii: ",") {
                    items.append([])
                    continue
                }
                if octet == UInt8(ascii: "#"), items[last].last.map({ $0 == 0x20 || $0 == 0x09 }) ?? true {
                    break
                }
            }
            items[last].append(octet)
        }
        return items.map { String(decoding: trimmed($0[...]), as: UTF8.self) }.filter { !$0.isEmpty }
    }
}

/// The aliases of a file as sendmail, Postfix and Exim read it: `name: target, target`, continued by lines that begin
/// with a space; a line that begins with `#` is a comment.
///
/// Invalid lines are reported and skipped.
package struct AliasFile: Sendable, Equatable {
    package struct Entry: Sendable, Equatable {
        package var alias: Alias
        /// Counted from 1.
        package var line: Int
    }

    package typealias Problem = FileText.Problem

    package private(set) var entries: [Entry] = []
    package private(set) var problems: [Problem] = []

    package init(parsing file: FileText) {
        var lines: [String: Int] = [:]
        // Lines below a name that could not be read belong to it, and not to the name above it. nil: nothing is above.
        var isOpen: Bool?
        for line in file.lines {
            let content = trimmed(line.octets)
            guard let first = content.first, first != UInt8(ascii: "#") else { continue }
            let number = line.number
            guard !line.isGuess || RecipientList.trimmed(content).allSatisfy({ $0 < 0x80 }) else {
                problems.append(Problem(line: number, message: FileText.guessRemedy))
                isOpen = false
                continue
            }
            let text = String(decoding: content, as: UTF8.self)
            if line.octets.first == 0x20 || line.octets.first == 0x09 {
                if isOpen == true { addTargets(text, line: number) }
                guard isOpen == nil else { continue }
                isOpen = false
                problems.append(
                    Problem(
                        line: number,
                        message: "begins with a space, which continues an alias, and there is none above it"))
            } else {
                isOpen = begin(text, line: number, &lines)
            }
        }
        entries.removeAll { $0.alias.targets.isEmpty }
    }

    /// A line `name: …`. False: it is none.
    private mutating func begin(_ text: String, line: Int, _ lines: inout [String: Int]) -> Bool {
        guard let colon = Self.colon(in: text) else {
            problems.append(
                Problem(
                    line: line,
                    message: "`\(text.printable(limit: 80))` has no colon; an alias is `name: address`"))
            return false
        }
        let name = String(decoding: trimmed(Array(text[..<colon].utf8)[...]), as: UTF8.self)
        guard let alias = Alias(name, targets: []) else {
            problems.append(
                Problem(
                    line: line,
                    message:
                        "`\(name.printable(limit: 80))` is not a valid local name; an alias is `name: address`"
                ))
            return false
        }
        if let earlier = lines[alias.name] {
            problems.append(
                Problem(
                    line: line,
                    message:
                        "`\(alias.name.printable(limit: 80))` is already defined in line \(earlier); that definition is used"
                ))
            return false
        }
        lines[alias.name] = line
        entries.append(Entry(alias: alias, line: line))
        addTargets(text[text.index(after: colon)...], line: line)
        return true
    }

    /// To the alias begun last.
    private mutating func addTargets(_ text: some StringProtocol, line: Int) {
        let read = AliasTargets(text)
        entries[entries.count - 1].alias.targets += read.targets
        problems += read.problems.map { Problem(line: line, message: $0) }
    }

    /// The first colon outside of quotes.
    private static func colon(in text: String) -> String.Index? {
        var isQuoted = false
        for index in text.utf8.indices {
            switch text.utf8[index] {
            case UInt8(ascii: "\""): isQuoted.toggle()
            case UInt8(ascii: ":") where !isQuoted: return index
            default: break
            }
        }
        return nil
    }
}

/// Without spaces, tabs and a CR at both ends.
private func trimmed(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    func isBlank(_ octet: UInt8) -> Bool { octet == 0x20 || octet == 0x09 || octet == 0x0D }
    var line = line.drop(while: isBlank)
    while let last = line.last, isBlank(last) { line = line.dropLast() }
    return line
}
