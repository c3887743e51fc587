import Cryptography
package import MailValues

/// The entries of a local list: one network, domain, URL, mail address or SHA-256 per line.
///
/// `#` and `;` begin a comment. That covers Spamhaus DROP as text; its JSON form has one object per line.
/// URLhaus has plain URLs, a hosts file, and CSV with the URL in one of the cells.
package struct ListFile: Sendable, Equatable {
    package static let octetsLongest = 16 << 20
    /// A wider network is almost certainly a mistake, and would list much of the Internet.
    static let prefixShortest = (v4: 8, v6: 16)

    package let octets: [UInt8]
    let digest: [UInt8]
    package private(set) var count = 0
    package private(set) var hasFileDigests = false
    package private(set) var hasURLs = false
    private var networks = NetworkSet()
    private var subjects: Set<ListSubject> = []

    package init(_ octets: [UInt8]) throws(FileText.Problem) {
        self.octets = octets
        digest = SHA256.digest(of: octets)
        for line in try FileText(octets).lines {
            guard let entry = try Self.entry(in: line) else { continue }
            if let problem = add(entry) {
                throw .init(line: line.number, message: "`\(entry.printable(limit: 80))` \(problem)")
            }
            count += 1
        }
    }

    package static func == (left: Self, right: Self) -> Bool { left.digest == right.digest }

    /// The entry that matches. A domain also matches its subdomains.
    package func entry(for subject: ListSubject) -> String? {
        switch subject {
        case .host(let host), .linkAddress(let host): return networks.network(containing: host)?.description
        case .address, .file, .url: return subjects.contains(subject) ? subject.description : nil
        case .domain(let name):
            guard !subjects.isEmpty else { return nil }
            return sequence(first: name) { name in
                name.firstIndex(of: ".").map { String(name[$0...].dropFirst()) }
            }
            .first { subjects.contains(.domain($0)) }
        }
    }

    private static func entry(in line: FileText.Line) throws(FileText.Problem) -> String? {
        let text = line.text.drop(while: \.isWhitespace)
        if text.first == "{" { return try entry(inJSON: text, line: line.number) }
        if text.first == "\"", let cell = text.split(separator: "\"").first(where: isURL) {
            return String(cell)
        }
        // A URL may contain the signs that begin a comment.
        if isURL(text) { return String(text.prefix { !$0.isWhitespace }) }
        let words = text.prefix { $0 != "#" && $0 != ";" }.split(whereSeparator: \.isWhitespace)
        guard let word = words.first.map(String.init) else { return nil }
        if line.isGuess, !word.allSatisfy(\.isASCII) {
            throw .init(line: line.number, message: FileText.guessRemedy)
        }
        if words.count == 1 { return word }
        if words.count == 2, word == "127.0.0.1" || word == "0.0.0.0" {
            return words[1] == "localhost" ? nil : String(words[1])
        }
        // sha256sum prints the name of the file after the digest.
        if case .file? = ListSubject(word) { return word }
        throw .init(
            line: line.number,
            message: "more than one word; write one entry per line, and `#` before a comment")
    }

    private static func isURL(_ text: Substring) -> Bool { ListSubject(url: String(text.prefix(8))) != nil }

    private static func entry(inJSON text: Substring, line: Int) throws(FileText.Problem) -> String? {
        let parts = text.filter { !$0.isWhitespace && $0 != "\\" }.split(separator: "\"")
        if parts.last?.last == "}" {
            let keys = parts.indices.dropLast(2).filter { parts[$0] == "cidr" && parts[$0 + 1] == ":" }
            if keys.count == 1 { return String(parts[keys[0] + 2]) }
            if keys.isEmpty, parts.contains("metadata") { return nil }
        }
        throw .init(
            line: line, message: "expected one JSON object with `cidr` per line; download the file again")
    }

    /// Returns what is wrong with the entry, if anything.
    private mutating func add(_ entry: String) -> String? {
        if let network = Network(entry) {
            let shortest = network.address.isV4 ? Self.prefixShortest.v4 : Self.prefixShortest.v6
            guard network.prefixLength >= shortest else { return "is too wide; the limit is /\(shortest)" }
            networks.insert(network)
            return nil
        }
        let prefix = ["*.", ".", "*@", "@"].first { entry.hasPrefix($0) } ?? ""
        switch ListSubject(String(entry.dropFirst(prefix.count))) {
        case nil, .host?:
            return "is not a network, domain, URL, mail address or SHA-256; correct or remove the line"
        case .domain(let name)? where prefix.isEmpty && !name.contains("."):
            return "is not a domain or SHA-256; for a top-level domain, put a dot in front"
        case let subject?:
            if case .file = subject { hasFileDigests = true }
            if case .url = subject { hasURLs = true }
            subjects.insert(subject)
            return nil
        }
    }
}
