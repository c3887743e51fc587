import Cryptography
package import MailValues

/// The names under which the provider sends the mail of all its customers. Feedback loops go by them.
package struct ProviderName: Sendable, Equatable {
    /// Of one identifier in `Feedback-ID`. A longer one ends with a digest instead.
    package static let identifierOctetsLongest = 64
    /// The lengths that Gmail allows for the last part of `Feedback-ID`.
    private static let senderIDOctets = 5...15
    /// No escaped name begins like this.
    private static let ownMail = "_provider"

    /// Its keys add a second signature.
    package var domain: Domain?
    /// Every client that may relay may use it as its envelope sender.
    package var returnPath: Mailbox?
    /// The node reads complaints at an address in `domain` or below it.
    package var hasFeedbackAddress = false

    package init(domain: Domain? = nil, returnPath: Mailbox? = nil) {
        (self.domain, self.returnPath) = (domain, returnPath)
    }

    /// Also with a tag after `+`.
    package func isReturnPath(_ sender: ReversePath) -> Bool {
        guard let returnPath, let given = sender.mailbox, given.domain == returnPath.domain else {
            return false
        }
        let (own, name) = (returnPath.localPart.lowercased(), given.localPart.lowercased())
        return name == own || name.hasPrefix(own + "+")
    }

    /// The value of `Feedback-ID` in Gmail's format: `TENANT.MAILING:TENANT:SENDER`.
    ///
    /// Gmail counts each identifier alone, whatever its place is. So that of a mailing includes the tenant, and no
    /// tenant can choose a label that gives an identifier of another.
    package func feedbackID(tenant: String?, mailing: String?) -> String {
        let owner = tenant.map { Self.shortened(Self.escaped($0)) } ?? Self.ownMail
        let ofMailing = mailing.map { [Self.shortened(owner + "." + Self.escaped($0))] }
        return ((ofMailing ?? []) + [owner, senderID]).joined(separator: ":")
    }

    private var senderID: String {
        let letters = (domain?.name ?? "").utf8.filter(Self.isLetterOrDigit).prefix(
            Self.senderIDOctets.upperBound)
        let padding = String(repeating: "0", count: max(0, Self.senderIDOctets.lowerBound - letters.count))
        return String(decoding: letters, as: UTF8.self) + padding
    }

    /// Each octet other than a letter, a digit or `-` becomes `_` and two hexadecimal digits.
    private static func escaped(_ text: String) -> String {
        text.utf8.map {
            isLetterOrDigit($0) || $0 == 0x2D ? String(Unicode.Scalar($0)) : "_" + [$0].hexDigits
        }
        .joined()
    }

    private static func shortened(_ text: String) -> String {
        guard text.utf8.count > identifierOctetsLongest else { return text }
        let digest = "__" + Array(SHA256.digest(of: Array(text.utf8)).prefix(8)).hexDigits
        return text.prefix(identifierOctetsLongest - digest.count) + digest
    }

    private static func isLetterOrDigit(_ octet: UInt8) -> Bool {
        (0x30...0x39).contains(octet) || (0x61...0x7A).contains(octet | 0x20)
    }
}
