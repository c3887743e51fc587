import MailValues
import QueueEngine
import ReplicatedFacts

/// A value that is sent or stored in the wire form of Protocol Buffers.
///
/// One list of fields serves both reading and writing. A reader skips the fields that it does not know, and a missing
/// field reads as zero. So a number is never used again, and zero must mean what an earlier release did.
package protocol CopyFrame: Sendable, Equatable {
    /// The value before any field is read.
    static var blank: Self { get }
    /// A frame without one of these fields cannot be read.
    static var requiredFields: [UInt8] { get }
    mutating func schema(_ coder: inout FieldCoder)
    var isValid: Bool { get }
    /// The room that is reserved for writing it, so that content is copied once.
    var octetsExpected: Int { get }
}

extension CopyFrame {
    package static var requiredFields: [UInt8] { [] }
    package var isValid: Bool { true }
    package var octetsExpected: Int { 64 }

    package var octets: [UInt8] {
        var (frame, coder) = (self, FieldCoder())
        coder.writer = FieldWriter(capacity: octetsExpected)
        frame.schema(&coder)
        return coder.writer.octets
    }

    package init?(octets: [UInt8]) { self.init(slice: octets[...]) }

    init?(slice: ArraySlice<UInt8>) {
        self = .blank
        var (reader, coder) = (FieldReader(slice), FieldCoder())
        while let (number, value) = reader.next() {
            (coder.reading, coder.value) = (number, value)
            schema(&coder)
        }
        guard !reader.isBroken, Self.requiredFields.allSatisfy({ coder.found & 1 << $0 != 0 }), isValid else {
            return nil
        }
    }
}

/// Writes all fields of a frame, or reads one of them.
package struct FieldCoder {
    /// Sums of counts and of milliseconds up to this number cannot overflow.
    static let countHighest: UInt64 = 1 << 47

    fileprivate var writer = FieldWriter()
    /// The number of the field that is being read. Zero while writing.
    fileprivate var reading: UInt8 = 0
    fileprivate var value = FieldReader.Value.number(0)
    /// One bit for each field that was read.
    fileprivate var found: UInt32 = 0

    mutating func field(_ number: UInt8, _ target: inout UInt64) { varint(number, &target, { $0 }, { $0 }) }

    mutating func field(_ number: UInt8, _ target: inout Bool) {
        varint(number, &target, { $0 ? 1 : 0 }, { $0 != 0 })
    }

    mutating func field(_ number: UInt8, _ target: inout UInt32) {
        varint(number, &target, { UInt64($0) }, { UInt32(clamping: $0) })
    }

    mutating func field(_ number: UInt8, _ target: inout Int) {
        varint(number, &target, { UInt64(clamping: $0) }, { Int(min($0, Self.countHighest)) })
    }

    /// In milliseconds.
    mutating func field(_ number: UInt8, _ target: inout Duration) {
        varint(
            number, &target, { UInt64(clamping: $0.wholeMilliseconds) },
            { .milliseconds(min($0, Self.countHighest)) })
    }

    mutating func field(_ number: UInt8, _ target: inout Duration?) {
        var duration = target ?? .zero
        field(number, &duration)
        target = duration == .zero ? nil : duration
    }

    mutating func field<Choice: RawRepresentable<UInt64>>(_ number: UInt8, _ target: inout Choice) {
        varint(number, &target, { $0.rawValue }, { Choice(rawValue: $0) })
    }

    mutating func field(_ number: UInt8, _ target: inout [UInt8]) {
        bytes(number, &target, { $0 }, { Array($0) })
    }

    /// It shares the memory of the frame that was read.
    mutating func field(_ number: UInt8, _ target: inout ArraySlice<UInt8>) {
        bytes(number, &target, { $0 }, { $0 })
    }

    /// A repeated field. Its elements share the memory of the frame that was read.
    mutating func field(_ number: UInt8, _ target: inout [ArraySlice<UInt8>]) {
        if reading == 0 { for element in target { writer.element(number, element) } }
        if reading == number, case .bytes(let octets) = value { target.append(octets) }
    }

    /// Printable ASCII.
    mutating func field(_ number: UInt8, _ target: inout String) {
        bytes(number, &target, { $0.utf8 }, { String(decoding: $0, as: UTF8.self).printable(limit: .max) })
    }

    mutating func field(_ number: UInt8, _ target: inout NodeID) {
        bytes(number, &target, { $0.octets }, { NodeID(octets: $0) })
    }

    mutating func field(_ number: UInt8, _ target: inout NodeID?) {
        bytes(number, &target, { $0?.octets ?? [] }, { .some(NodeID(octets: $0)) })
    }

    mutating func field(_ number: UInt8, _ target: inout QueueID) {
        bytes(number, &target, { $0.octets }, { QueueID(octets: $0) })
    }

    mutating func field(_ number: UInt8, _ target: inout [QueueID]) {
        bytes(number, &target, { $0.flatMap(\.octets) }, { QueueID.list(Array($0)) })
    }

    mutating func field(_ number: UInt8, _ target: inout Set<QueueID>) {
        bytes(number, &target, { $0.flatMap(\.octets) }, { Set(QueueID.list(Array($0))) })
    }

    /// Eight octets each, big-endian.
    mutating func field(_ number: UInt8, _ target: inout [UInt64]) {
        bytes(
            number, &target, { $0.flatMap(\.bigEndianOctets) },
            { Array($0).batches(of: 8).filter { $0.count == 8 }.map { UInt64(bigEndian: $0) } })
    }

    private mutating func varint<Value>(
        _ number: UInt8, _ target: inout Value, _ encode: (Value) -> UInt64, _ decode: (UInt64) -> Value?
    ) {
        guard reading != 0 else { return writer.number(number, encode(target)) }
        guard reading == number, case .number(let raw) = value, let decoded = decode(raw) else { return }
        target = decoded
        found |= 1 << number
    }

    private mutating func bytes<Value, Octets: Collection<UInt8>>(
        _ number: UInt8, _ target: inout Value, _ encode: (Value) -> Octets,
        _ decode: (ArraySlice<UInt8>) -> Value?
    ) {
        guard reading != 0 else { return writer.bytes(number, encode(target)) }
        guard reading == number, case .bytes(let raw) = value, let decoded = decode(raw) else { return }
        target = decoded
        found |= 1 << number
    }
}

extension QueueID {
    static let blank = QueueID(high: 0, low: 0)

    static func list(_ octets: [UInt8]) -> [QueueID] {
        octets.batches(of: 16).compactMap { QueueID(octets: $0) }
    }
}

extension NodeID {
    static let blank = NodeID(octets: repeatElement(0, count: sizeOctets))!
}
