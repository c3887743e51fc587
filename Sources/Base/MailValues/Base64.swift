/// Base 64 as SASL and SCRAM use it: the standard alphabet, padded, no line ends (RFC 4648 §4).
package enum Base64 {
    private static let alphabet: [UInt8] = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    /// 0 to 63, or 255 for what is no letter of the alphabet.
    private static let values: [UInt8] = {
        var values = [UInt8](repeating: 255, count: 256)
        for (value, letter) in alphabet.enumerated() { values[Int(letter)] = UInt8(value) }
        return values
    }()

    package static func encode(_ octets: some Collection<UInt8>) -> [UInt8] { encode(array: Array(octets)) }

    /// Other modules call the generic function unspecialised, and a generic iterator is many times slower than an array.
    private static func encode(array octets: [UInt8]) -> [UInt8] {
        let alphabet = alphabet
        var text: [UInt8] = []
        text.append(atMost: (octets.count + 2) / 3 * 4) { writer in
            for start in stride(from: 0, to: octets.count, by: 3) {
                let count = min(3, octets.count - start)
                let (second, third) = (count > 1 ? octets[start + 1] : 0, count > 2 ? octets[start + 2] : 0)
                let bits = Int(octets[start]) << 16 | Int(second) << 8 | Int(third)
                writer.put(alphabet[bits >> 18])
                writer.put(alphabet[bits >> 12 & 63])
                writer.put(count > 1 ? alphabet[bits >> 6 & 63] : 0x3D)
                writer.put(count > 2 ? alphabet[bits & 63] : 0x3D)
            }
        }
        return text
    }

    /// The octets, or nil for anything but the one right spelling of at most `limit` octets.
    ///
    /// Padding must be there and the bits it hides must be zero (RFC 4648 §3.5): otherwise two texts mean one
    /// value.
    package static func decode(_ text: some Collection<UInt8>, limit: Int = .max) -> [UInt8]? {
        let count = text.count
        guard count % 4 == 0, count / 4 <= limit / 3 + 1 else { return nil }
        var octets: [UInt8] = []
        octets.reserveCapacity(count / 4 * 3)
        var bits: UInt32 = 0
        var held = 0
        var padding = 0
        let values = values
        for letter in Array(text) {
            if letter == 0x3D {
                padding += 1
                bits <<= 6
            } else {
                let value = values[Int(letter)]
                guard value != 255, padding == 0 else { return nil }
                bits = bits << 6 | UInt32(value)
            }
            held += 1
            guard held == 4 else { continue }
            guard append(bits, padding: padding, to: &octets) else { return nil }
            bits = 0
            held = 0
        }
        return padding <= 2 && octets.count <= limit ? octets : nil
    }

    private static func append(_ bits: UInt32, padding: Int, to octets: inout [UInt8]) -> Bool {
        switch padding {
        case 0:
            octets.append(UInt8(bits >> 16 & 255))
            octets.append(UInt8(bits >> 8 & 255))
            octets.append(UInt8(bits & 255))
            return true
        case 1:
            octets.append(UInt8(bits >> 16 & 255))
            octets.append(UInt8(bits >> 8 & 255))
            return bits & 255 == 0
        case 2:
            octets.append(UInt8(bits >> 16 & 255))
            return bits & 0xFFFF == 0
        default:
            return false
        }
    }
}
