import MessageFormat

/// Bounds on the time and memory that the view of one message takes.
package enum ViewLimits {
    /// Of the message and all enclosed messages together.
    package static let headerOctetsMost = 512 * 1024
    package static let fieldsMost = 2000
    /// The rest of a field is not decoded.
    package static let fieldOctetsLongest = 16 * 1024
    package static let addressesMost = 200
    package static let hopsMost = 50
    package static let partsMost = 1000
    package static let multipartsDeepest = 32
    /// Attached messages within attached messages. Each level reads its content once more.
    package static let messagesDeepest = 8
    package static let plainOctetsLongest = 256 * 1024
    package static let htmlOctetsLongest = 768 * 1024
    /// Of all texts together.
    package static let textOctetsMost = 1024 * 1024
    /// What is still read of each text after `textOctetsMost`, so that padding cannot hide later parts.
    package static let textOctetsLeast = 2 * 1024
    /// After half of these, only links to further domains are listed.
    package static let linksMost = 1000
    /// URLs that are parsed, also repeated ones.
    package static let urlsMost = 10_000
    package static let urlOctetsLongest = 2048
    package static let shownOctetsLongest = 512
    package static let fileTextsMost = 8

    static var walk: MIMEWalk.Limits {
        var limits = MIMEWalk.Limits()
        (limits.partsMost, limits.nestingDeepest) = (partsMost, multipartsDeepest)
        return limits
    }
}
