package import FilterValues
package import MailValues

/// One milter that the node calls.
package struct MilterSettings: Sendable, Equatable {
    package enum OnFailure: String, Sendable, CaseIterable { case tempfail, accept, hold, reject }

    package var name: String
    package var address: NeighbourAddress?
    package var directions = MailDirection.allCases
    /// Empty means all.
    package var listeners: [String] = []
    package var timeout = Duration.seconds(30)
    package var messageTimeout = Duration.seconds(120)
    package var onFailure = OnFailure.tempfail

    package init(name: String) { self.name = name }
}
