package import FilterValues
package import MailValues

/// One server that the node asks with Postfix's policy delegation protocol.
package struct PolicySettings: Sendable, Equatable {
    package enum Stage: String, Sendable, CaseIterable {
        case connect, helo, mail, rcpt, data
        case endOfMessage = "end-of-message"
    }

    package enum OnFailure: String, Sendable, CaseIterable { case tempfail, accept }

    package var name: String
    package var address: NeighbourAddress?
    package var stages = [Stage.rcpt]
    package var directions = MailDirection.allCases
    /// Empty means all.
    package var listeners: [String] = []
    package var timeout = Duration.seconds(10)
    package var onFailure = OnFailure.tempfail

    package init(name: String) { self.name = name }
}
