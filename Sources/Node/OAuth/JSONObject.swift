import Foundation
import MailValues

/// The members of a JSON object as text. Servers differ in the types: `3599` or `"3599"`, one audience or a list.
struct JSONObject: Sendable {
    private struct Member: Decodable {
        var texts: [String]

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            let one =
                (try? value.decode(String.self)) ?? (try? value.decode(Bool.self).description)
                ?? (try? value.decode(Double.self).description)
            texts = one.map { [$0] } ?? (try? value.decode([String].self)) ?? []
        }
    }

    static let tokenOctetsLongest = 16 << 10

    private let members: [String: Member]

    init?(_ octets: [UInt8]) {
        guard let members = try? JSONDecoder().decode([String: Member].self, from: Data(octets)) else {
            return nil
        }
        self.members = members
    }

    /// The claims of a JSON Web Token (RFC 7519 §7.2). The signature is not checked.
    init?(claimsOf token: String) {
        let parts = token.utf8.split(separator: 0x2E, omittingEmptySubsequences: false)
        guard parts.count == 3 else { return nil }
        let text = parts[1].map { $0 == 0x2D ? 0x2B : $0 == 0x5F ? 0x2F : $0 }
        guard let octets = Base64.decode(text + repeatElement(0x3D, count: -text.count & 3)) else {
            return nil
        }
        self.init(octets)
    }

    /// Nil unless the member has exactly one value.
    subscript(name: String) -> String? { list(name).count == 1 ? list(name)[0] : nil }

    func has(_ name: String) -> Bool { members[name] != nil }

    func list(_ name: String) -> [String] { members[name]?.texts ?? [] }

    func number(_ name: String) -> Double? {
        self[name].flatMap(Double.init).flatMap { $0.isFinite ? $0 : nil }
    }

    /// Nil unless it is visible ASCII, so that it cannot end a field of XOAUTH2 or HTTP.
    func token(_ name: String) -> String? {
        guard let text = self[name], (1...Self.tokenOctetsLongest).contains(text.utf8.count) else {
            return nil
        }
        return text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } ? text : nil
    }
}
