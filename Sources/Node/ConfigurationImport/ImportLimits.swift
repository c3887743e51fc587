/// Bounds for the input of an import.
package enum ImportLimits {
    package static let fileOctets = 16 << 20
    /// Of Postfix's parameters, list files and restriction classes, of TOML and UCL values, and of groups in a pattern.
    static let nesting = 32
    /// Octets that the expansion of all `$name` may read and produce.
    static let expansionOctets = 16 << 20
    /// Words in one of Postfix's lists, with the files and classes that it names.
    static let listWords = 100_000
    /// Networks that may relay, and entries of an access table that is applied to them.
    static let networks = 4096
    /// Services in master.cf that receive SMTP.
    static let listeners = 64
    /// Entries of `smtpd_milters`.
    static let milters = 64
    /// Senders that have routes of their own, times the domains that have one.
    static let senderRoutes = 1_000_000
    /// Phrases that one regular expression may stand for.
    static let phrases = 64
    static let patternOctets = 1024
    /// Patterns in all reply rules, and providers or domains with limits.
    static let paceEntries = 5000
    /// Settings and list entries of a spam filter, in all its files.
    static let filterSettings = 100_000
    /// Files of a spam filter, with its maps.
    package static let filterFiles = 1000
    /// Octets of a key in UCL.
    static let keyOctets = 256
    /// Senders or networks in one command.
    static let commandEntries = 50
}
