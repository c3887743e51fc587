package import MailValues
import MessageFormat
import PublicSuffixes

/// The host of a link or the domain of an address.
package struct HostName: Sendable, Hashable {
    /// In lower case and without a final dot. International labels are in their `xn--` form.
    package let name: String
    /// `example.co.uk` for `a.b.example.co.uk`, by the public suffix list with its private section, so
    /// `a.github.io` is one. Equal to `name` for an address or a public suffix.
    package let registrableDomain: String
    /// Set if the host is an address, also in forms such as `0x7f.1`.
    package let address: IPAddress?

    /// Of a longer name, which DNS cannot resolve, only the end is kept.
    private static let octetsLongest = 253

    package init(_ text: String) { self.init(octets: ArraySlice(text.utf8)) }

    init(octets: ArraySlice<UInt8>) {
        let ascii = octets.isASCII ? octets : Self.encoded(octets)
        let text = ascii[..<ascii.skipBack(from: ascii.endIndex) { $0 == "." }].suffix(Self.octetsLongest)
        address = Self.address(text)
        name = address?.description ?? String(lowering: text)
        let isShort = address != nil || text.count { $0 == "." } < 2
        registrableDomain = isShort ? name : PublicSuffixList.registrableDomain(of: name)
    }

    /// The name with international labels in Unicode.
    package var decoded: String {
        guard name.utf8.contains(0x2D), case let octets = Array(name.utf8), octets.mentions("xn--") else {
            return name
        }
        return octets.split(separator: 0x2E).map { label in
            let scalars = label.begins("xn--") ? Punycode.decode(label.dropFirst(4)) : nil
            return scalars.map { String(String.UnicodeScalarView($0)) } ?? String(lowering: label)
        }.joined(separator: ".")
    }

    /// Like `registrableDomain`, but without the list's private section: `github.io` for `a.github.io`.
    package var registryDomain: String {
        guard address == nil, registrableDomain.utf8.count(where: { $0 == "." }) > 1 else {
            return registrableDomain
        }
        return PublicSuffixList.registrableDomain(of: registrableDomain, includesPrivate: false)
    }

    /// The last label; empty for an address.
    package var topLevelDomain: String {
        guard address == nil else { return "" }
        return name.utf8.lastIndex(of: 0x2E).map { String(Substring(name.utf8[$0...].dropFirst())) } ?? name
    }

    private static func encoded(_ octets: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let scalars = String(decoding: octets, as: UTF8.self).unicodeScalars.compactMap(mapped).suffix(
            octetsLongest)
        let labels = String(String.UnicodeScalarView(scalars)).lowercased().unicodeScalars.split(
            separator: ".")
        return ArraySlice(
            labels.map { label -> [UInt8] in
                label.allSatisfy(\.isASCII)
                    ? label.map { UInt8($0.value) }
                    : Array("xn--".utf8) + (Punycode.encode(Array(label)) ?? [])
            }.joined(separator: [0x2E]))
    }

    /// The mappings of Unicode's UTS 46 that are used to disguise an ASCII name.
    private static func mapped(_ scalar: Unicode.Scalar) -> Unicode.Scalar? {
        switch scalar.value {
        case 0..<0x80: scalar
        case 0x3002, 0xFF61: "."
        case 0xFF01...0xFF5E: Unicode.Scalar(scalar.value - 0xFEE0)
        case 0x24B6...0x24E9: Unicode.Scalar(0x61 + (scalar.value - 0x24B6) % 26)
        case 0x1D400...0x1D6A3: Unicode.Scalar(0x61 + (scalar.value - 0x1D400) % 26)
        case 0x1D7CE...0x1D7FF: Unicode.Scalar(0x30 + (scalar.value - 0x1D7CE) % 10)
        case 0x1F130...0x1F149: Unicode.Scalar(0x61 + scalar.value - 0x1F130)
        default: scalar.properties.isDefaultIgnorableCodePoint ? nil : scalar
        }
    }

    /// Browsers accept one to four numbers, each decimal, octal or hexadecimal.
    private static func address(_ text: ArraySlice<UInt8>) -> IPAddress? {
        if text.first == 0x5B, text.last == 0x5D {
            return IPAddress(String(lowering: text.dropFirst(text.begins("[ipv6:") ? 6 : 1).dropLast()))
        }
        guard text.first?.isDigit == true else { return nil }
        let labels = text.split(separator: 0x2E, omittingEmptySubsequences: false)
        guard labels.count <= 4 else { return nil }
        var bits = 0
        for (index, label) in labels.enumerated() {
            let width = index == labels.count - 1 ? 32 - 8 * index : 8
            let value =
                label.begins("0x")
                ? label.dropFirst(2).number(radix: 16) : label.number(radix: label.first == 0x30 ? 8 : 10)
            guard let value, value >> width == 0 else { return nil }
            bits = bits << width | value
        }
        return .v4(UInt32(bits))
    }
}
