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
            Self.insert(id, into: &bearers[fingerprint.word])
        }
    }

    package mutating func remove(_ fingerprints: [Fingerprint], of id: QueueID) {
        for fingerprint in fingerprints {
            if fingerprint.kind == .similar { sketches[id] = nil }
            Self.remove(id, from: &bearers[fingerprint.word])
        }
    }

    /// It takes the set out of `bearers`, so that it is not copied.
    private static func insert(_ id: QueueID, into bearers: inout Bearers?) {
        switch bearers.take() {
        case nil: bearers = .one(id)
        case .one(let other): bearers = other == id ? .one(id) : .many([other, id])
        case .many(var all):
            all.insert(id)
            bearers = .many(all)
        }
    }

    private static func remove(_ id: QueueID, from bearers: inout Bearers?) {
        switch bearers.take() {
        case nil: break
        case .one(let other): if other != id { bearers = .one(other) }
        case .many(var all):
            all.remove(id)
            if !all.isEmpty { bearers = .many(all) }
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
