package import Cryptography
package import RoutingPolicy
package import SMTPProtocol

/// Checks the passwords of names that are not in the account file. A change of its settings makes a new source.
package protocol LoginSource: AnyObject, Sendable {
    /// How long a right or wrong password is not checked again.
    var cacheTime: Duration { get }
    /// - Parameter password: as the client sent it, and never empty.
    func check(_ name: PreparedName, password: String, from facts: ConnectionFacts) async -> LoginResult
    /// Looks a user up again, without the password.
    func refresh(_ user: ExternalUser) async -> LoginResult
}

package enum LoginResult: Sendable, Equatable {
    case user(ExternalUser)
    case wrong
    /// The source has failed, so the password may be right or wrong.
    case unavailable
}

/// A user of an LDAP directory or of Dovecot.
package struct ExternalUser: Sendable, Equatable {
    /// The source's own name for the user. Blocks and limits use it, so another spelling does not escape them.
    package let name: PreparedName
    package var senders = SenderScope()
    /// False for a user that may only log in to the web page.
    package var maySubmit = true
    package var groups: Set<GroupName> = []
    /// The login name that found the user in LDAP. Nil for other sources.
    package var searchName: String?

    package init(name: PreparedName) { self.name = name }
}

/// The distinguished name of an LDAP group. Case and the spaces around its parts do not count.
package struct GroupName: Sendable, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ name: String) {
        var (text, spaces, isEscaped, isAtStart) = ([UInt8](), 0, false, true)
        for octet in name.lowercased().utf8 {
            if octet == 0x20, !isEscaped {
                spaces += 1
                continue
            }
            let isSeparator = !isEscaped && (octet == 0x2C || octet == 0x3D)
            if !isSeparator, !isAtStart { text += repeatElement(0x20, count: spaces) }
            text.append(octet)
            (spaces, isAtStart, isEscaped) = (0, isSeparator, !isEscaped && octet == 0x5C)
        }
        description = String(decoding: text, as: UTF8.self)
    }
}
