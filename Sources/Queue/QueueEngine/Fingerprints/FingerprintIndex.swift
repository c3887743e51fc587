package import MailValues

/// Finds queued messages by fingerprint, so that blocking a campaign needs no scan of the queue.
///
/// It uses the first eight octets of each digest, so it can return false positives but misses no message.
package struct FingerprintIndex: Sendable {
    /// Most fingerprints belong to one message; a campaign's belongs to as many as there are.
    private enum Bearers: Sendable {
        case one(QueueID)
        case many(Set<QueueID>)
    }

    private var bearers: [UInt64: Bearers] = [:]
    /// A search compares all of them, which takes some milliseconds for a million.
    private var sketches: [QueueID: TextSketch] = [:]

    package init() {}

    /// Different fingerprints that are borne.
    package var count: Int { bearers.count }

    package mutating func insert(_ fingerprints: [Fingerprint], of id: QueueID) {
        for fingerprint in fingerprints {
            if let sketch = TextSketch(fingerprint) {
                sketches[id] = sketch
                continue
            }
            switch bearers[fingerprint.word] {
            case nil: bearers[fingerprint.word] = .one(id)
            case .one(id): break
            case .one(let other): bearers[fingerprint.word] = .many([other, id])
            case .many(var all):
                bearers[fingerprint.word] = nil  // so that the set is not copied
                all.insert(id)
                bearers[fingerprint.word] = .many(all)
            }
        }
    }

    package mutating func remove(_ fingerprints: [Fingerprint], of id: QueueID) {
        for fingerprint in fingerprints {
            if fingerprint.kind == .similar { sketches[id] = nil }
            switch bearers[fingerprint.word] {
            case .one(id): bearers[fingerprint.word] = nil
            case nil, .one: break
            case .many(var all):
                bearers[fingerprint.word] = nil
                all.remove(id)
                if !all.isEmpty { bearers[fingerprint.word] = .many(all) }
            }
        }
    }

    /// In order of their acceptance.
    package func bearers(of fingerprint: Fingerprint) -> [QueueID] {
        if let sketch = TextSketch(fingerprint) {
            return sketches.compactMap { $0.value.isSimilar(to: sketch) ? $0.key : nil }.sorted()
        }
        return switch bearers[fingerprint.word] {
        case nil: []
        case .one(let id): [id]
        case .many(let all): all.sorted()
        }
    }
}
