/// The valid recipients of a domain.
package enum RecipientDirectory: Sendable, Equatable {
    /// Unknown to us: everybody is taken, and the next hop decides. A source of bounces; lists are better.
    case any
    case listed(RecipientSet)
    /// Looked up at RCPT, in the source of this name.
    case external(String)
}
