package import MailValues

/// The settings for SPF, DKIM, DMARC, ARC and iprev. All of them can change at a reload.
package struct MailAuthenticationSettings: Sendable, Equatable {
    /// Check mail from outside and add an Authentication-Results field.
    package var isEnabled = false
    /// The authserv-id (RFC 8601 §2.5). Nil means the host name.
    package var serverName: Domain?
    /// An ARC chain is validated if its newest seal names exactly one of these domains.
    package var trustedSealers: [Domain] = []
    /// Time for all checks of one message. Unfinished checks are `temperror`.
    ///
    /// RFC 7208 §4.6.4 recommends at least 20 seconds. It must be below `SessionLimits.answerTimeout`.
    package var timeout: Duration = .seconds(20)

    package init() {}
}
