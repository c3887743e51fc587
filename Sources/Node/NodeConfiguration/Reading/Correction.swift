import MailValues

/// Finds the value that was probably meant, by trying corrections of common mistakes.
enum Correction {
    static func of(_ text: String, isRight: (String) -> Bool) -> String? {
        guard text.utf8.count <= 256 else { return nil }
        let plain = withoutWrapping(LookalikeLetter.replaced(in: text))
        let candidates = [
            plain, plain.lowercased(), plain.uppercased(), network(plain), host(plain), size(plain),
        ]
        return candidates.compactMap { $0 }.first { $0 != text && isRight($0) }
    }

    /// Removes quotes and punctuation around a value, as in `"10.0.0.1",`.
    private static func withoutWrapping(_ text: String) -> String {
        var rest = text[...]
        while let first = rest.first, " \"'".contains(first) { rest.removeFirst() }
        while let last = rest.last, " \"',;.".contains(last) { rest.removeLast() }
        return String(rest)
    }

    /// `10.0.0.5/8` and `10.0.0.0/255.0.0.0` are `10.0.0.0/8`.
    private static func network(_ text: String) -> String? {
        if text.contains("/"), let network = Network(text) { return network.description }
        let parts = text.split { $0 == "/" || $0 == " " }
        guard parts.count == 2, let address = IPAddress(parts[0]), address.isV4,
            case .v4(let mask) = IPAddress(parts[1])
        else { return nil }
        let length = (~mask).leadingZeroBitCount
        guard mask << UInt32(length) == 0 else { return nil }
        return Network(address, prefixLength: length).description
    }

    /// `[mail.example.org]:587`, as Postfix has it, `smtp://mail.example.org:587`, and `*:25`.
    private static func host(_ text: String) -> String? {
        var text = text
        if let scheme = text.firstRange(of: "://") { text = String(text[scheme.upperBound...]) }
        while text.last == "/" { text.removeLast() }
        if text.first == "[", let close = text.firstIndex(of: "]") {
            let host = text[..<close].dropFirst()
            if !host.contains(":") { text = "\(host)\(text[text.index(after: close)...])" }
        }
        if text.hasPrefix("*:") { text = "0.0.0.0" + text.dropFirst() }
        if text.hasPrefix("localhost:") { text = "127.0.0.1" + text.dropFirst("localhost".count) }
        return text
    }

    /// `50M` and `50 MB` are `50MiB`.
    private static func size(_ text: String) -> String? {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let unit = text.dropFirst(digits.count).drop { $0 == " " }.lowercased()
        guard !digits.isEmpty, let letter = unit.first, ["", "b", "ib"].contains(unit.dropFirst()),
            "kmgt".contains(letter)
        else { return nil }
        return "\(digits)\(letter.uppercased())iB"
    }
}
