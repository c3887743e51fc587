package import MailValues
import ReplicatedFacts

/// One message, as the members count it.
package struct Sighting: Sendable, Equatable {
    package enum Rating: UInt8, Sendable { case good, doubtful, spam, trap }

    static let fingerprintsMost = 8

    package var fingerprints: [Fingerprint]
    package var rating: Rating
    /// Equal for all messages of one sender.
    package var source: UInt32

    package init(_ fingerprints: [Fingerprint], _ rating: Rating, source: String) {
        self.fingerprints = fingerprints
        self.rating = rating
        self.source = source.utf8.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    package var octets: [UInt8] {
        var writer = FieldWriter()
        for fingerprint in fingerprints { writer.element(1, fingerprint.octets) }
        writer.number(2, UInt64(rating.rawValue))
        writer.number(3, UInt64(source))
        return writer.octets
    }

    package init?(octets: [UInt8]) {
        (fingerprints, rating, source) = ([], .good, 0)
        var reader = FieldReader(octets)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .bytes(let octets)) where fingerprints.count < Self.fingerprintsMost:
                if let fingerprint = Fingerprint(octets: Array(octets)), fingerprint.kind.isApproximate {
                    fingerprints.append(fingerprint)
                }
            case (2, .number(let number)): rating = Rating(rawValue: UInt8(clamping: number)) ?? .good
            case (3, .number(let number)): source = UInt32(truncatingIfNeeded: number)
            default: break
            }
        }
        if reader.isBroken { return nil }
    }
}
