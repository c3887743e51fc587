import MailValues

/// The result of one check and the reason for it.
///
/// Inside this target, a step that ends a check early throws the check's outcome. Callers only get values.
package struct Outcome: Error, Sendable, Equatable, CustomStringConvertible {
    /// The result names of RFC 8601 §2.7.
    package enum Status: String, Sendable {
        case pass, fail, softfail, neutral, policy, permerror
        /// There is no record or signature to check.
        case absent = "none"
        /// The result is not known, usually because of DNS. It must not count against the sender.
        case temperror
    }

    package static let reasonOctetsLongest = 200

    package let status: Status
    /// Printable ASCII. It may quote the sender.
    package let reason: String

    init(_ status: Status, _ reason: String) {
        self.status = status
        self.reason = reason.printable(limit: Self.reasonOctetsLongest)
    }

    package var description: String { "\(status.rawValue): \(reason)" }
}
