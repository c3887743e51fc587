import CIconv
import Synchronization

/// An iconv descriptor that converts to UTF-8. glibc lets one thread at a time use it, which `idle` ensures.
final class Converter: @unchecked Sendable {
    /// Descriptors stay open, because glibc loads and unloads a shared library for each charset.
    private static let idle = Mutex<[String: [Converter]]>([:])
    /// In the charsets that `Charset` knows, no octet becomes more than this many in UTF-8.
    private static let growthLargest = 4

    private let descriptor: iconv_t
    private let name: String

    /// Nil if the system lacks the charset.
    static func convert(_ octets: [UInt8], from name: String) -> Charset.Text? {
        guard let converter = idle.withLock({ $0[name]?.popLast() }) ?? Converter(name) else { return nil }
        defer { idle.withLock { $0[name, default: []].append(converter) } }
        return converter.convert(octets)
    }

    private init?(_ name: String) {
        guard let opened = iconv_open("UTF-8", name), Int(bitPattern: opened) != -1 else { return nil }
        (descriptor, self.name) = (opened, name)
    }

    deinit { iconv_close(descriptor) }

    /// If only half of an unknown character were skipped, the characters after it would be garbled.
    private func isOneCharacter(_ first: UInt8, _ second: UInt8) -> Bool {
        switch name {
        case "utf-16le", "utf-16be": true
        case "iso-2022-jp-2": (0x21...0x7E).contains(first) && (0x21...0x7E).contains(second)
        case "gb18030", "big5", "big5-hkscs", "cp932", "cp949", "euc-jp":
            (0x81...0xFE).contains(first) && second >= 0x80
        default: false
        }
    }

    private func convert(_ octets: [UInt8]) -> Charset.Text {
        var fault: Charset.Fault?
        let capacity = (octets.count + 1) * Self.growthLargest
        let utf8 = [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
            octets.withUnsafeBytes { source in
                var input = UnsafeMutablePointer(
                    mutating: source.baseAddress?.assumingMemoryBound(to: CChar.self))
                var output = UnsafeMutableRawPointer(buffer.baseAddress)?.assumingMemoryBound(to: CChar.self)
                var (left, room) = (source.count, capacity)
                var leftAtReset = 0
                while left > 0, iconv(descriptor, &input, &left, &output, &room) == -1, left > 0 {
                    fault = .invalidOctets
                    if name == "utf-7", left != leftAtReset {
                        // Otherwise glibc stays in base64 and garbles or refuses the rest.
                        iconv(descriptor, nil, nil, nil, nil)
                        leftAtReset = left
                        continue
                    }
                    let next = source.count - left
                    let skipped = left > 1 && isOneCharacter(source[next], source[next + 1]) ? 2 : 1
                    input = input?.advanced(by: skipped)
                    left -= skipped
                }
                // Writes a letter that waits for its accent, and resets the shift state.
                iconv(descriptor, nil, nil, &output, &room)
                count = capacity - room
            }
        }
        return Charset.Text(utf8: utf8, fault: fault)
    }
}
