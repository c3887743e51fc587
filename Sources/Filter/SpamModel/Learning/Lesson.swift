import MailValues
import ReplicatedFacts

/// A message that somebody has called spam or good mail. It keeps the start of the subject, and hashes of the words.
package struct Lesson: Sendable, Equatable {
    static let textLongest = 80

    package let features: LessonFeatures
    package let isSpam: Bool
    /// The score without learning. The classifier learns most from the messages that were misjudged.
    package let score: Float
    package let by: String
    package let subject: String
    /// The key of the sender's history, if the message was authenticated.
    package let sender: UInt64?

    package init(
        _ features: LessonFeatures, isSpam: Bool, score: Double, by: String, subject: String,
        sender: UInt64? = nil
    ) {
        self.sender = sender
        self.features = features
        self.isSpam = isSpam
        self.score = score.isFinite ? Float(min(max(score, -1000), 1000)) : 0
        self.by = String(by.unicodeScalars.prefix(Self.textLongest))
        self.subject = String(subject.unicodeScalars.prefix(Self.textLongest))
    }

    /// Forgers write the names and domains of good senders, ours too. So automatic lessons teach only the content.
    var withoutSender: Lesson {
        var groups = features.groups
        for group in [FeatureGroup.sender, .header] { groups[group.rawValue] = [] }
        return Lesson(
            LessonFeatures(groups: groups), isSpam: isSpam, score: Double(score), by: "", subject: "")
    }

    /// Release 0.2.0 takes field 1 for features of version 1. Those of a later version need another field.
    package var octets: [UInt8] {
        var writer = FieldWriter()
        for keys in features.groups {
            var octets: [UInt8] = []
            octets.reserveCapacity(3 * keys.count)
            for key in keys {
                for shift: UInt32 in [16, 8, 0] { octets.append(UInt8(truncatingIfNeeded: key >> shift)) }
            }
            writer.element(1, octets)
        }
        writer.number(2, isSpam ? 1 : 0)
        writer.float(3, score)
        writer.bytes(4, by.utf8)
        writer.bytes(5, subject.utf8)
        writer.number(6, LessonFeatures.version)
        writer.number(7, sender ?? 0)
        return writer.octets
    }

    /// Nil for a damaged lesson, and for one of a later version. A lesson without a version has version 1.
    package init?(octets: [UInt8]) {
        var (groups, isSpam, score, by, subject) = ([[UInt32]](), false, Float(0), "", "")
        var (version, sender): (UInt64, UInt64?) = (1, nil)
        var reader = FieldReader(octets)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .bytes(let octets)) where groups.count < LessonFeatures.influences.count:
                groups.append(Self.keys(in: octets.prefix(3 * LessonFeatures.keysPerGroupMost)))
            case (2, .number(let flag)): isSpam = flag != 0
            case (3, .float(let number)): score = number
            case (4, .bytes(let text)): by = String(decoding: text, as: UTF8.self)
            case (5, .bytes(let text)): subject = String(decoding: text, as: UTF8.self)
            case (6, .number(let number)): version = number
            case (7, .number(let key)) where key != 0: sender = key
            default: break
            }
        }
        guard !reader.isBroken, version == LessonFeatures.version,
            groups.count == LessonFeatures.influences.count
        else { return nil }
        self.init(
            LessonFeatures(groups: groups), isSpam: isSpam, score: Double(score), by: by, subject: subject,
            sender: sender)
    }

    private static func keys(in octets: ArraySlice<UInt8>) -> [UInt32] {
        stride(from: octets.startIndex, to: octets.endIndex - 2, by: 3).map { index in
            let (high, middle, low) = (
                UInt32(octets[index]), UInt32(octets[index + 1]), UInt32(octets[index + 2])
            )
            return high << 16 | middle << 8 | low
        }
    }
}
