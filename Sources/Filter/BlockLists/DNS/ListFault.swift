import DNSRecords
import MailValues

/// Why a list's answers do not count. The text follows the name of the list, and never contains its key.
package struct ListFault: Error, Sendable, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    package static let untested = Self("not tested yet")
    package static let nearLimit = Self(
        "near its daily query limit, so it is asked only about mail from unknown hosts")
    static let overLimit = Self("daily query limit reached; queries resume at 00:00 UTC")
    package static let noAnswer = Self("no answer from DNS")
    package static let overloaded = Self("\(DNSError.overloaded)")
    static let listsEverybody = Self("lists everybody")
    static let hitRateJumped = Self("suddenly lists far more than usual")
    static let hitsStopped = Self("suddenly lists nobody")

    static func refused(_ code: IPAddress) -> Self {
        let cause =
            switch code {
            case .v4(0x7FFF_FFFC): "the zone is misspelt"
            case .v4(0x7FFF_FFFE): "the resolver is public or has no reverse DNS name"
            default: "too many queries, a public resolver or an invalid key"
            }
        return Self("refuses queries with \(code) (\(cause))")
    }

    static func unknownCode(_ code: IPAddress) -> Self { Self("answers with the unknown code \(code)") }
    static func empty(_ control: ListSubject) -> Self { Self("does not list its test entry \(control)") }
    static func listsGoodHost(_ host: IPAddress) -> Self { Self("lists the known good address \(host)") }
}
