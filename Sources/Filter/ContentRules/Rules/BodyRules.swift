import MessageAnalysis

/// Statistics of the visible text.
enum BodyRules {
    /// These rules read only the start of a text.
    static let sampleOctets = 2_000

    static let all: [Rule] = [
        Rule("text.disguised", 2, "Several words have look-alike or invisible characters", cause: "disguise")
        {
            guard let body = $0.body, body.html != nil || !body.isASCII else { return nil }
            let words = Skeleton.disguisedWords(in: body.visible.prefix(sampleOctets).text)
            return words.count >= 4 ? words.prefix(4).joined(separator: " ") : nil
        },
        Rule("_text.capitals") {
            guard let body = $0.body, body.isASCII, body.visible.count >= 300,
                body.visible.prefix(300).count(where: \.isLowercase) < 60
            else { return nil }
            let sample = body.visible.prefix(sampleOctets)
            return sample.count(where: \.isUppercase) * 10 > sample.count * 6 ? "" : nil
        },
        Rule("_mime.alternatives-differ") {
            guard let html = $0.body, html.html != nil, let plain = plainAlternative($0) else { return nil }
            let (first, second) = (words(plain), words(html))
            let fewer = min(first.count, second.count)
            return first.count >= 15 && fewer >= 4 && first.intersection(second).count * 6 < fewer ? "" : nil
        },
        Rule("_mime.plain-empty") {
            $0.html != nil && plainAlternative($0)?.visible.allSatisfy { $0 <= 0x20 } == true ? "" : nil
        },
        Rule("_text.coin-address") {
            $0.text.prefix(10 * sampleOctets).split { !$0.isAlphanumeric }.first { word in
                (26...95).contains(word.count) && word.contains { $0.lowercased > 0x66 }
                    && word.contains(where: \.isDigit)
                    && ["1", "3", "4", "bc1", "ltc1", "L", "M", "T"].contains { word.starts(with: $0.utf8) }
            }?.text
        },
        Rule("_mime.ascii-body") { $0.body?.isASCII == true ? "" : nil },
        // Real sentences have short words. Random words from a dictionary rarely are short.
        Rule("_text.word-list") {
            guard let sample = $0.body?.visible.suffix(sampleOctets / 2) else { return nil }
            var (length, run) = (0, 0)
            for index in sample.indices {
                if sample[index].isLowercase {
                    length += 1
                } else if length > 0 || sample[index] > 0x20 {
                    run = length >= 4 && sample[index] <= 0x20 ? run + 1 : 0
                    length = 0
                    if run == 16 { return sample[..<index].suffix(60).text }
                }
            }
            return nil
        },
    ]

    private static func plainAlternative(_ message: RuleMessage) -> TextPart? {
        let parts = message.view.parts
        return message.view.texts.first {
            $0.html == nil && parts[$0.partIndex].parent.map { parts[$0].type } == "multipart/alternative"
        }
    }

    /// Hashes of the words with at least five ASCII letters.
    private static func words(_ text: TextPart) -> Set<Int> {
        var words = Set<Int>(minimumCapacity: 128)
        var (hash, length) = (0, 0)
        for octet in text.visible.prefix(sampleOctets) {
            if !octet.isLetter, length >= 5, octet <= 0x20 { words.insert(hash) }
            (hash, length) = octet.isLetter ? (hash &* 31 &+ Int(octet | 0x20), length + 1) : (0, 0)
        }
        return words
    }
}
