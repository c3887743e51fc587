package import MailValues

/// What one Received field claims (RFC 5321 §4.4). Names are in lower case.
package struct ReceivedHop: Sendable, Equatable {
    /// The client's address.
    package var address: IPAddress?
    package var helloName: String?
    /// The client's reverse DNS name; nil if the field has none or says "unknown".
    package var reverseName: String?
    /// The server that wrote the field.
    package var by: String?
    /// The word after "with": `esmtpsa`, `http`, `local`.
    package var protocolName: String?
    /// The address after "for".
    package var recipient: String?
    package var isAuthenticated = false
    package var isEncrypted = false
    package var date: Timestamp?
}
