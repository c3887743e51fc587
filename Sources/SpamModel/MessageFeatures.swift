package import FilterValues
package import MessageAnalysis

/// Features that are weighed together. Each group is scaled by its own size, so that hundreds of words do not
/// outweigh a few properties of the links.
package enum FeatureGroup: Int, Sendable, CaseIterable {
    case words, pairs, subject, sender, shape, header
}

/// What the model uses of a message. Training and scoring both get it from here.
///
/// A change to any feature needs a new `Model.version` and a newly trained model.
package struct MessageFeatures {
    /// The reader sees the beginning of a text. Spam often ends with harmless text that is meant for filters.
    static let bodyWordsMost = 300
    static let subjectWordsMost = 40
    static let senderWordsMost = 12

    /// For each `FeatureGroup` the keys of its features, each once.
    package private(set) var keys: [[UInt32]] = []
    let body: Words
    let subject: Words

    package init(_ view: MessageView, context: MailContext) {
        let subjectText = Self.withoutSpamTag(view.subject ?? "")
        let sender = Words(view.from.first?.name ?? "", countMost: Self.senderWordsMost)
        body = Self.bodyWords(view)
        subject = Words(subjectText, countMost: Self.subjectWordsMost)

        var shape = Traits()
        shape.addSender(view, name: sender)
        shape.addSubject(subjectText, wordCount: subject.all.count)
        shape.addParts(view, wordCount: body.all.count)
        shape.addLinks(view)
        var header = Traits()
        header.addClient(context)
        header.addReply(view, subject: subject)
        header.addProgram(view)

        let (bodyHashes, subjectHashes) = (body.all.map { $0.hash }, subject.all.map { $0.hash })
        var seen = SeenKeys()
        keys = [
            seen.new(subjectHashes + bodyHashes, in: .words),
            seen.new(zip(bodyHashes, bodyHashes.dropFirst()).map { $0.followed(by: $1) }, in: .pairs),
            seen.new(subjectHashes, in: .subject), seen.new(sender.all.map { $0.hash }, in: .sender),
            seen.new(shape.hashes, in: .shape), seen.new(header.hashes, in: .header),
        ]
    }

    /// Most words are in a script for which the training mail contains hardly any good messages.
    package var isNonLatin: Bool {
        (body.foreignCount + subject.foreignCount) * 2 > body.all.count + subject.all.count
    }

    /// HTML comes first, because mail programs show it instead of the plain alternative.
    private static func bodyWords(_ view: MessageView) -> Words {
        var words = Words(countMost: bodyWordsMost)
        for rank in 0...2 {
            for text in view.texts where rank == (text.isAttached ? 2 : text.html == nil ? 1 : 0) {
                text.visible.withUnsafeBufferPointer { visible in
                    var start = 0
                    for link in text.linkRanges where link.lowerBound >= start && !words.isFull {
                        words.read(UnsafeBufferPointer(rebasing: visible[start..<link.lowerBound]))
                        start = link.upperBound
                    }
                    words.read(UnsafeBufferPointer(rebasing: visible[start...]))
                }
            }
        }
        return words
    }

    /// Removes the word in another filter's `[SPAM]` or `***SPAM***`, which the model would otherwise learn.
    private static func withoutSpamTag(_ subject: String) -> String {
        let octets = Array(subject.utf8)
        let start = octets.indices.dropFirst().first {
            octets[$0] == UInt8(ascii: "S") && octets[$0...].starts(with: "SPAM".utf8)
        }
        guard let start, "[*".utf8.contains(octets[start - 1]) else { return subject }
        return String(decoding: octets[..<start] + octets[(start + 4)...], as: UTF8.self)
    }
}

/// Removes repeated keys with one bit per key. About one key in 200 is lost because it shares its bit.
private struct SeenKeys {
    private var bits = [UInt64](repeating: 0, count: 512)

    mutating func new(_ hashes: [FeatureHash], in group: FeatureGroup) -> [UInt32] {
        var keys = hashes.map { $0.key(in: group) }
        var count = 0
        for index in keys.indices {
            let key = keys[index]
            let word = Int(key >> 15)
            keys[count] = key
            count += Int(~bits[word] &>> UInt64(key) & 1)
            bits[word] |= 1 &<< UInt64(key)
        }
        keys.removeLast(keys.count - count)
        for key in keys { bits[Int(key >> 15)] = 0 }
        return keys
    }
}
