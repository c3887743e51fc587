import MailValues
import QueueEngine

/// The first octet of each key among a store's copy records.
enum RecordKind: UInt8 {
    /// By the holder: a `LinkRecord`.
    case link = 0x6C
    /// By the message: a `HolderName`. If the message is gone, the holder must still drop its copy.
    case name = 0x6E
    /// By the owner: a `PairRecord`.
    case pair = 0x70
    /// By the owner and the message: a `HeldCopy`.
    case copy = 0x63
    /// By the owner and the message: a `HeldCopy` whose term has ended.
    case voidCopy = 0x64
    /// By the owner and the holder: a `ReplacedTerm`.
    case replaced = 0x72
    /// By the owner and the holder: a `Lapse`.
    case lapse = 0x61
    /// By the owner and the holder: a vote, which belongs to `TermVerdicts`.
    case vote = 0x76
    /// By the owner: an `UncopiedRecord`.
    case uncopied = 0x75
    /// By the owner: a `SightingRecord`.
    case sighting = 0x73

    func key(_ parts: [UInt8]...) -> [UInt8] { [rawValue] + parts.joined() }
}

extension CopyStore {
    /// `body` gets the rest of each key.
    func records<Record: CopyFrame>(
        _ type: Record.Type, under prefix: [UInt8], from start: [UInt8] = [],
        _ body: (ArraySlice<UInt8>, Record) -> Bool
    ) throws(StoreError) {
        var isDamaged = false
        try copyRecords(under: prefix, from: start) { key, value in
            guard let record = Record(octets: value) else {
                isDamaged = true
                return false
            }
            return body(key.dropFirst(prefix.count), record)
        }
        if isDamaged { throw .damaged(detail: "a record about a copy cannot be read") }
    }

    func record<Record: CopyFrame>(_ type: Record.Type, _ key: [UInt8]) throws(StoreError) -> Record? {
        var found: Record?
        try records(type, under: key) { _, record in
            found = record
            return false
        }
        return found
    }
}

/// What an owner stores about one holder.
///
/// Their copies belong to a *term*. A term ends when the owner voids it, or when the holder takes its copies over.
struct LinkRecord: CopyFrame {
    var term: UInt64
    /// This term and all earlier ones have ended.
    var endedTerm: UInt64 = 0
    /// `CopyContext.restore` when the term began.
    var restore: UInt64
    /// † The verdict "void" may be stored, although the owner has not heard so. The term must not go on.
    var isVoiding = false
    /// † The holder may have terms with a take-over by time, whatever the owner's terms are now.
    var isTimed = false

    static let blank = Self(term: 0, restore: 0)

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &term)
        coder.field(2, &endedTerm)
        coder.field(3, &restore)
        coder.field(4, &isVoiding)
        coder.field(5, &isTimed)
    }

    func change(for holder: NodeID) -> QueueChange {
        .copyRecord(key: RecordKind.link.key(holder.octets), value: octets)
    }
}

/// † The owner stores the holder's name with the message, or before the holder is asked.
struct HolderName: CopyFrame {
    var holder: NodeID
    var term: UInt64
    /// The holder has had the copy, or else no client was told that the message is accepted.
    var isSure: Bool

    static let blank = Self(holder: .blank, term: 0, isSure: false)

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &holder)
        coder.field(2, &term)
        coder.field(3, &isSure)
    }

    static func change(_ id: QueueID, to name: HolderName?) -> QueueChange {
        .copyRecord(key: RecordKind.name.key(id.octets), value: name?.octets)
    }
}

/// What a holder stores about one owner.
struct PairRecord: CopyFrame {
    /// The part of `Freshness` that outlasts a restart.
    enum Evidence: UInt64 { case unknown, ownerStopped, behind }

    var term: UInt64
    var terms: TakeOverTerms
    /// `CopyContext.restore` when the term began.
    var restore: UInt64
    /// This node's id when the term began. It has another one after a leave.
    var holder: NodeID?
    /// † From here on, the holder refuses the owner's writes in this term.
    var isTakenOver = false
    /// The copies may have lacked changes at the take-over.
    var wasBehind = false
    /// The owner's `CopyContext.restore` when the term began.
    var ownerRestore: UInt64 = 0
    var evidence = Evidence.unknown
    /// Until when `Evidence.ownerStopped` counts, in milliseconds of `CopyContext.uptime`.
    var ownerIdleUntil: UInt64 = 0
    /// The origin of that uptime, in the process that stored the record.
    var origin = UptimeOrigin()
    /// From the owner's last requests; see `CopyRequest`.
    var currentAt: UInt64 = 0
    var hasObserver = false
    /// † The promise that the owner got when this node parked, until the owner needs it no more.
    var parkedFor = Duration.zero
    /// What the observers have reported at the take-over.
    var missed = MissedChanges()
    /// † The verdict "taken over" may be stored. If the term went on, the owner could never void it.
    var hasAsked = false

    static let blank = Self(term: 0, terms: TakeOverTerms(), restore: 0)

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &term)
        coder.field(2, &restore)
        coder.field(3, &isTakenOver)
        coder.field(4, &wasBehind)
        coder.field(5, &holder)
        coder.field(6, &ownerRestore)
        coder.field(7, &evidence)
        coder.field(8, &currentAt)
        coder.field(9, &hasObserver)
        coder.field(10, &parkedFor)
        coder.field(11, &missed.finished)
        coder.field(12, &missed.altered)
        coder.field(13, &hasAsked)
        coder.field(14, &terms.patience)
        coder.field(15, &terms.usesEtcd)
        coder.field(16, &ownerIdleUntil)
        coder.field(17, &origin.boot)
        coder.field(18, &origin.milliseconds)
    }

    /// Converts the deadline to this process's uptime. † The clock may have been set back, which would hide a long downtime.
    func moved(to new: UptimeOrigin) -> PairRecord {
        var record = self
        (record.ownerIdleUntil, record.origin) = (new.converted(ownerIdleUntil, from: origin) ?? 0, new)
        return record
    }

    func change(for owner: NodeID) -> QueueChange {
        .copyRecord(key: RecordKind.pair.key(owner.octets), value: octets)
    }
}

/// A holder stores it at each planned stop.
struct ParkNote: CopyFrame {
    static let key = Array("copies/parked".utf8)

    var time = Duration.zero
    /// Each `PairRecord` says whether its owner got the promise. After version 0.3.0, all owners may have it.
    var isRecordedPerOwner = false

    static let blank = Self()

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &time)
        coder.field(2, &isRecordedPerOwner)
    }
}

/// The last `UncopiedList` of an owner.
struct UncopiedRecord: CopyFrame {
    var json: [UInt8] = []

    static let blank = Self()

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &json)
    }
}

/// A copy at its holder.
struct HeldCopy: CopyFrame {
    struct Place: Sendable, Equatable {
        var slot: QueueID
        var chunkCount: UInt32

        var removal: QueueChange { .removeCopyContent(slot: slot, chunkCount: chunkCount) }
    }

    var place: Place
    var envelope: [UInt8]
    /// The node to which the owner was handing the message over.
    var receiver: NodeID?
    /// The term of a void copy; otherwise zero.
    var voidTerm: UInt64 = 0
    /// `PairRecord.ownerRestore` of that term. † After another restore, the owner may have forgotten the message.
    var ownerRestore: UInt64 = 0
    /// A restore has kept this void copy, and the backup has no term of its owner. The owner may have joined later.
    var isOwnerNew = false

    static func voidKey(_ owner: NodeID, _ id: QueueID) -> [UInt8] {
        RecordKind.voidCopy.key(owner.octets, id.octets)
    }

    static func key(_ owner: NodeID, _ id: QueueID) -> [UInt8] {
        RecordKind.copy.key(owner.octets, id.octets)
    }

    static let blank = Self(place: Place(slot: .blank, chunkCount: 0), envelope: [])

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &place.slot)
        coder.field(2, &place.chunkCount)
        coder.field(3, &envelope)
        coder.field(4, &receiver)
        coder.field(5, &voidTerm)
        coder.field(6, &ownerRestore)
        coder.field(7, &isOwnerNew)
    }

    /// After a take-over the record stays without fields, so that the owner can learn of it.
    var isReceipt: Bool { place.slot == .blank }

    /// Tells the states of one message apart.
    static func digest(_ envelope: [UInt8], _ receiver: NodeID?) -> UInt64 {
        // FNV-1a. Only the owner could choose a collision, and it has no reason to.
        (envelope + (receiver?.octets ?? [])).reduce(0xCBF2_9CE4_8422_2325) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01B3
        }
    }
}

/// The first piece of a copy begins with some lines of the message's history, and an empty line.
enum HistoryPrefix {
    static let octetsMost = 64 << 10

    static func octets(_ lines: [[UInt8]]) -> [UInt8] {
        lines.reduce(into: []) { if $0.count + $1.count < octetsMost { $0 += $1 + [0x0A] } } + [0x0A]
    }

    static func split(_ piece: [UInt8]) -> (lines: [[UInt8]], content: [UInt8]) {
        var (lines, rest) = ([[UInt8]](), piece[...])
        while let end = rest.firstIndex(of: 0x0A) {
            let line = rest[..<end]
            rest = rest[(end + 1)...]
            guard !line.isEmpty else { break }
            lines.append(Array(line))
        }
        return (lines, Array(rest))
    }
}
