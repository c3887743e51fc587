import MailValues

/// Why a host did not accept mail: its reply, or one that this node generated.
struct HostFailure: Equatable, Sendable {
    var reply: Reply
    /// With whom it happened; nil: nobody was reached, or no attempt was made.
    var host: String?
    /// The host said nothing of the kind: `reply` is ours, about it.
    var isLocalReply: Bool
}
