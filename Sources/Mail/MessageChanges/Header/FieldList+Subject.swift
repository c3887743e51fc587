import Charsets
import MessageFormat

extension FieldList {
    /// Room for `Re: AW: [list]`. A tag that begins later does not count, because a list of messages may cut it off.
    static let tagOffsetFarthest = 48
    /// RFC 2047 §2.
    private static let lineOctetsLongest = 76

    /// Tags every Subject field, because mail programs differ in which one they show. False if all had the tag.
    mutating func tagSubject(_ tag: String) -> Bool {
        if self["subject"] == nil { set("Subject", []) }
        let untagged = all.indices.filter { all[$0].name == "subject" && !Self.has(tag, in: all[$0].value) }
        for index in untagged { all[index].octets = Self.subject(all[index].value, tag: tag) }
        return !untagged.isEmpty
    }

    /// Removes the tag from the start of the subject.
    mutating func untagSubject(_ tag: String) {
        guard let text = self["subject"].map(Self.decoded), text.starts(with: tag.utf8) else { return }
        let rest = text.dropFirst(tag.utf8.count).drop(while: \.isSpace)
        set("Subject", text: String(decoding: rest, as: UTF8.self))
    }

    private static func decoded(_ value: ArraySlice<UInt8>) -> [UInt8] {
        EncodedWords.decoded(unfolded(value)) { Charset.decode($0, label: $1).utf8 }
    }

    private static func has(_ tag: String, in value: ArraySlice<UInt8>) -> Bool {
        decoded(value).position(of: tag).map { $0 <= tagOffsetFarthest } ?? false
    }

    private static func subject(_ value: ArraySlice<UInt8>, tag: String) -> [UInt8] {
        let old = value.drop(while: \.isSpace)
        // RFC 2047 §6.2: white space between two encoded words is not shown.
        let needsSpace = old.starts(with: "=?".utf8) && !tag.allSatisfy(\.isASCII)
        var field = Array("Subject: ".utf8) + encoded(needsSpace ? tag + " " : tag)
        guard !old.isEmpty else { return field + lineEnd }
        if field.count + old.prefix(while: { $0 != 0x0D }).count >= lineOctetsLongest { field += lineEnd }
        field.append(0x20)
        return field + old
    }
}
