internal import Cryptography
internal import MailValues

/// The one message of PLAIN: authorization, name and password, divided by NUL (RFC 4616 §2).
struct PlainMessage: Equatable {
    let authorization: String
    let name: String
    let password: String

    /// Nil for what is no such message: wrong number of NULs, a name that is not UTF-8, too long.
    ///
    /// RFC 4616 §2 asks for UTF-8, but older clients send the password in Latin-1 or Windows-1252.
    init?(_ octets: [UInt8]) {
        guard octets.count <= 2 * ScramLimits.nameOctets + OpaqueString.octetLimit + 2 else { return nil }
        let parts = octets.split(separator: 0, maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 3, let authorization = String(validating: parts[0], as: UTF8.self),
            let name = String(validating: parts[1], as: UTF8.self),
            let password = String(validating: parts[2], as: UTF8.self)
                ?? (try? FileText(Array(parts[2])))?.text, !name.isEmpty, !password.isEmpty
        else { return nil }
        self.authorization = authorization
        self.name = name
        self.password = password
    }
}
