import MailValues

/// Why a stored record cannot be read.
package enum RecordError: Error, Equatable, CustomStringConvertible {
    case versionTooNew(found: Int, known: Int)
    case field(String)
    case malformed

    package var description: String {
        switch self {
        case .versionTooNew(let found, let known):
            "it has version \(found), and this node reads up to \(known)"
        case .field(let name): "its field \(name) is missing or has another form"
        case .malformed: "it has an unknown form"
        }
    }
}

/// The copy of a note that its owner could not read. The owner may overwrite the note; the copy stays.
///
/// Its key is the prefix, the note's key, and a hash of the value. Its value is the reason, a line feed, and the value.
package struct UnreadableRecord: Sendable, Hashable {
    fileprivate static let prefix = Array("unreadable/".utf8)
    private static let hashOctets = 8
    private static let textLongest = 120

    fileprivate let key: [UInt8]
    package let reason: String

    /// The note's key, as far as it is text.
    package var name: String {
        let text = key.dropFirst(Self.prefix.count).dropLast(Self.hashOctets).prefix {
            (0x20..<0x7F).contains($0)
        }
        return String(decoding: text.prefix(Self.textLongest), as: UTF8.self)
    }

    /// The change that keeps the copy. It can be repeated, and adds no second copy of the same value.
    fileprivate static func copy(key: [UInt8], value: [UInt8], because error: any Error) -> QueueChange {
        // FNV-1a.
        let hash = value.reduce(UInt64(0xCBF2_9CE4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        return .note(
            key: prefix + key + withUnsafeBytes(of: hash.bigEndian) { Array($0) },
            value: Array("\("\(error)".printable(limit: textLongest))\n".utf8) + value)
    }
}

extension QueueStore {
    /// Passes each note under `prefix` to `take`. If that throws, the note is kept as an `UnreadableRecord`, which
    /// `chappe status` reports, and the reading goes on. A `CancellationError` ends it.
    ///
    /// Reads on the caller's thread.
    ///
    /// - Returns: the store's own failure, if any. The store reports that itself.
    @discardableResult
    package func readRecords(
        under prefix: [UInt8], _ take: (_ key: [UInt8], _ value: [UInt8]) throws -> Void
    ) -> StoreError? {
        var copies: [QueueChange] = []
        // Commits take effect in order, so the copies are stored before the owner overwrites anything.
        defer { if !copies.isEmpty { commitWithoutWaiting(copies) } }
        do throws(StoreError) {
            try notes(under: prefix) { key, value in
                do { try take(key, value) } catch is CancellationError { return false } catch {
                    copies.append(UnreadableRecord.copy(key: key, value: value, because: error))
                }
                return true
            }
            return nil
        } catch {
            return error
        }
    }

    /// The first copies in order of key. Reads on the caller's thread.
    package func unreadableRecords(countMost: Int) throws(StoreError) -> [UnreadableRecord] {
        var records: [UnreadableRecord] = []
        try notes(under: UnreadableRecord.prefix) { key, value in
            let reason = String(decoding: value.prefix { $0 != 0x0A }, as: UTF8.self)
            records.append(UnreadableRecord(key: key, reason: reason))
            return records.count < countMost
        }
        return records
    }
}
