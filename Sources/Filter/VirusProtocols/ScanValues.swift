package import MailValues

/// What a scanner reports about one message. A clean message has no reports.
package enum ScanReport: Sendable, Equatable {
    case match(Signature)
    /// An ICAP server blocked the message. It may also report a match.
    case blocked(String)
    /// A limit on size or nesting ended the scan.
    case incomplete(String)
    /// The node could not give the scanner all of a file that may be harmful.
    case tooLarge(String)
}

/// Why a scanner gave no result, or an update did not finish.
package struct ScannerFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Kind: Sendable { case unreachable, timedOut, closed, busy, other }

    package static let timedOut = Self("no answer in time", kind: .timedOut)
    package static let busy = Self("all connections are busy", kind: .busy)

    package var description: String
    package var kind: Kind

    package init(_ description: String, kind: Kind = .other) {
        self.description = description
        self.kind = kind
    }

    package init(from error: any Error) { self = error as? Self ?? Self("\(error)".printable(limit: 400)) }

    static func unexpected(_ reply: some StringProtocol) -> Self {
        Self("the scanner replied \"\(reply.printable(limit: 120))\"")
    }
}

/// What a scanner reports about itself. Not every scanner reports all of it.
package struct ScannerInfo: Sendable, Equatable {
    /// `ClamAV 1.4.3`
    package var product: String?
    /// The version of the signatures, or the ISTag.
    package var database: String?
    package var databaseDate: Timestamp?
    package var icapMethod = ICAPRequest.Method.respmod

    /// Whether this is a ClamAV whose version is below `minimum`.
    package func isClamAV(olderThan minimum: String) -> Bool {
        guard let product, product.hasPrefix("ClamAV ") else { return false }
        let numbers = { (text: String) in text.split { !$0.isNumber }.compactMap { Int($0) } }
        return numbers(product).lexicographicallyPrecedes(numbers(minimum))
    }
}
