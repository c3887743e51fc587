package import MailValues

/// An hour or a day in UTC.
package struct Period: Sendable, Hashable, Comparable {
    package enum Length: UInt8, Sendable {
        case hour = 0x68
        case day = 0x64

        package var seconds: Int64 { self == .hour ? 3600 : 86_400 }
    }

    package static let sizeOctets = 5

    package let length: Length
    /// Since 1970.
    package let number: Int

    package init(_ length: Length, number: Int) {
        (self.length, self.number) = (length, Int(UInt32(clamping: number)))
    }

    package init(_ length: Length, at time: Timestamp) {
        self.init(length, number: Int(time.milliseconds / 1000 / length.seconds))
    }

    /// Reads the first octets.
    package init?(octets: some Collection<UInt8>) {
        guard octets.count >= Self.sizeOctets, let length = octets.first.flatMap(Length.init) else {
            return nil
        }
        self.init(length, number: octets.dropFirst().prefix(4).reduce(0) { $0 << 8 | Int($1) })
    }

    package var octets: [UInt8] { [length.rawValue] + UInt64(number).bigEndianOctets.suffix(4) }
    package var start: Timestamp { Timestamp(seconds: Int64(number) * length.seconds) }
    package var end: Timestamp { start + .seconds(length.seconds) }
    package var day: Period { Period(.day, at: start) }
    /// Of its day.
    package var hours: [Period] { (0..<24).map { Period(.hour, number: day.number * 24 + $0) } }

    package static func < (left: Period, right: Period) -> Bool {
        (left.start, left.length.seconds) < (right.start, right.length.seconds)
    }
}
