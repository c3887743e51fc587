/// Writes octets one after another into reserved memory. It traps if they do not fit.
///
/// Each append to an array checks uniqueness and capacity, which takes several times as long as the write itself.
@usableFromInline
package struct OctetWriter: ~Copyable {
    /// The digits of the largest number, and a sign.
    @inlinable package static var decimalOctetsMost: Int { 21 }

    @usableFromInline let buffer: UnsafeMutableBufferPointer<UInt8>
    @usableFromInline var position = 0

    @inlinable
    init(_ buffer: UnsafeMutableBufferPointer<UInt8>) { self.buffer = buffer }

    @inlinable package var count: Int { position }

    @inlinable @inline(__always)
    package mutating func put(_ octet: UInt8) { next(1).pointee = octet }

    @inlinable @inline(__always)
    package mutating func put(_ octets: UnsafeBufferPointer<UInt8>) {
        guard let start = octets.baseAddress else { return }
        next(octets.count).initialize(from: start, count: octets.count)
    }

    @inlinable @inline(__always)
    package mutating func put(_ text: StaticString) {
        put(UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    package mutating func put(text: String) { text.withOctets { put($0) } }

    /// Writes a number with leading zeros up to `width`.
    @inlinable
    package mutating func put(decimal number: some FixedWidthInteger, width: Int = 1) {
        if number < 0 { put(0x2D) }
        put(magnitude: UInt64(number.magnitude), width: width)
    }

    @usableFromInline
    mutating func put(magnitude: UInt64, width: Int) {
        var (digits, rest) = (1, magnitude)
        while rest >= 10 { (digits, rest) = (digits &+ 1, rest / 10) }
        let count = max(digits, width)
        let start = next(count)
        rest = magnitude
        for index in (0..<count).reversed() {
            start[index] = 0x30 &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
    }

    /// Reserves the next octets. The caller must write all of them.
    @inlinable @inline(__always)
    mutating func next(_ count: Int) -> UnsafeMutablePointer<UInt8> {
        precondition(count <= buffer.count &- position, "the octets were measured before they were written")
        defer { position &+= count }
        return buffer.baseAddress.unsafelyUnwrapped + position
    }
}

extension [UInt8] {
    @inlinable @inline(__always)
    package mutating func append(atMost capacity: Int, write: (inout OctetWriter) -> Void) {
        append(addingCapacity: capacity) { span in
            span.withUnsafeMutableBufferPointer { buffer, count in
                var writer = OctetWriter(buffer)
                write(&writer)
                count = writer.count
            }
        }
    }

    /// Appends a number in decimal, with leading zeros up to `width`.
    @inlinable
    package mutating func appendDecimal(_ number: some FixedWidthInteger, width: Int = 1) {
        append(atMost: width + OctetWriter.decimalOctetsMost) { $0.put(decimal: number, width: width) }
    }

    @inlinable
    package mutating func append(_ text: StaticString) {
        append(atMost: text.utf8CodeUnitCount) { $0.put(text) }
    }
}

extension String {
    /// Octets that are not UTF-8 become U+FFFD.
    @inlinable @inline(__always)
    package init(atMost capacity: Int, write: (inout OctetWriter) -> Void) {
        self.init(unsafeUninitializedCapacity: capacity) { buffer in
            var writer = OctetWriter(buffer)
            write(&writer)
            return writer.count
        }
    }
}
