import CRocksDB
import MailValues
import QueueEngine
import StoreFiles
import SwiftProtobuf

/// The store's format and epoch, kept in the column family `state`.
struct StoredState: Equatable, Sendable {
    /// The format of version 0.1.0.
    static let firstFormat: UInt32 = 1
    /// Format 2 compresses the ledger with Zstandard.
    static let newestFormat: UInt32 = 2

    var format: UInt32
    var epoch: Epoch
    var isGuarded = false
    var packsContent = false

    /// Formats 3 and 4 are formats 1 and 2 with a `DowngradeGuard`.
    private static let guardOffset: UInt32 = 2
    /// Formats 5 to 8 are formats 1 to 4 with `PackedContent`.
    static let packingOffset: UInt32 = 4

    static func octets(ofFormat format: UInt32, isGuarded: Bool, packsContent: Bool) -> [UInt8] {
        Array("\(format + (isGuarded ? guardOffset : 0) + (packsContent ? packingOffset : 0))".utf8)
    }

    mutating func adopt(storedFormat number: UInt32) throws(StoreOpenError) {
        let highest = Self.newestFormat + Self.guardOffset + Self.packingOffset
        guard number <= highest else { throw .formatTooNew(found: number, known: highest) }
        packsContent = number > Self.packingOffset
        let number = packsContent ? number - Self.packingOffset : number
        isGuarded = number > Self.newestFormat
        format = isGuarded ? number - Self.guardOffset : number
    }

    /// Reads the state of an opened store, or gives a new one its format.
    ///
    /// `marker` is what a backup or a repair left in the directory: then a new epoch begins, durably, before
    /// anybody reads.
    static func load(
        from database: Database, marker: StoreMarker?, createsNewest: Bool, now: Timestamp
    ) throws -> StoredState {
        try sweepChunks(of: database)
        let format = try database.get(.state, Key.format) { UInt32(String(decoding: $0, as: UTF8.self)) }
        guard let format else {
            let state = StoredState(
                format: createsNewest ? newestFormat : firstFormat, epoch: Epoch(),
                packsContent: createsNewest)
            try state.save(to: database, isNew: true)
            return state
        }
        guard let format else {
            throw StoreOpenError.damaged(file: "state", detail: "the format is not a number")
        }
        var state = StoredState(format: firstFormat, epoch: Epoch())
        try state.adopt(storedFormat: format)
        state.epoch = try loadEpoch(from: database)
        try state.upgradeIfAsked(database)
        if let marker {
            state.epoch.number += 1
            state.epoch.hold = Envelope.Hold(by: marker.by, reason: marker.reason, since: now)
            try state.save(to: database)
        }
        return state
    }

    private mutating func upgradeIfAsked(_ database: Database) throws {
        func has(_ note: [UInt8]) throws -> Bool {
            try database.get(.state, Key.notePrefix + note) { _ in () } != nil
        }
        let old = self
        if try has(Key.ledgerUpgradeNote) { format = Self.newestFormat }
        if try has(Key.upgradeNote) { (format, packsContent) = (Self.newestFormat, true) }
        if self != old { try save(to: database) }
    }

    private static func loadEpoch(from database: Database) throws -> Epoch {
        guard let stored = try database.get(.state, Key.epoch, { [UInt8]($0) }) else { return Epoch() }
        return try epoch(stored)
    }

    /// Reads what `save` wrote.
    static func epoch(_ stored: [UInt8]) throws -> Epoch {
        let body = try stored.withUnsafeBytes { [UInt8](try StoredValue.body(of: $0)) }
        let epoch = try Chappe_Queue_StoredEpoch(serializedBytes: body)
        return Epoch(number: epoch.number, hold: epoch.hasHold ? EnvelopeDecoding.hold(epoch.hold) : nil)
    }

    func save(to database: Database, isNew: Bool = false) throws(DatabaseError) {
        let batch = Batch()
        if isNew { batch.put(database[.state], key: Key.mayCopy, value: [StoredValue.version]) }
        batch.put(
            database[.state], key: Key.format,
            value: Self.octets(ofFormat: format, isGuarded: isGuarded, packsContent: packsContent))
        if epoch.number > 0 {
            let wire = WireWriter()
            wire.octet(StoredValue.version)
            wire.number(1, epoch.number)
            if let hold = epoch.hold { wire.nested(2) { wire.hold(hold) } }
            batch.put(database[.state], key: Key.epoch, value: [UInt8](wire.octets))
        }
        try batch.write(to: database, synced: true)
    }

    /// Drops the chunks whose envelope never came: each message under way left a note, which its envelope's
    /// batch removes.
    ///
    /// † What has an envelope is a message, whatever a note says. Earlier versions removed notes here by a true
    /// delete: the library's single delete takes one put with it and all that lies between, the true delete
    /// among it, and the note of a life before stood there again, beside a message whose chunks had come anew.
    private static func sweepChunks(of database: Database) throws(DatabaseError) {
        var ids: [QueueID] = []
        try database.walk(.state, from: Key.chunksPrefix, to: Key.chunksPrefix.dropLast() + [0x30]) {
            key, _ in
            let id = UnsafeRawBufferPointer(rebasing: key.dropFirst(Key.chunksPrefix.count))
            if let id = Key.id(id) { ids.append(id) }
            return true
        }
        guard !ids.isEmpty else { return }
        let batch = Batch()
        for id in ids {
            if try database.get(.envelope, id.octets, { _ in () }) == nil {
                batch.dropAllChunks(id, from: database)
            }
            batch.forgetChunks(of: id, in: database)
        }
        try batch.write(to: database, synced: true)
    }
}
