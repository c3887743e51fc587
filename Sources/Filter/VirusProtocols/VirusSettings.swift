package import FilterValues

/// The section `filter.viruses`. The example configuration explains each setting.
package struct VirusSettings: Sendable, Equatable {
    /// One scanner product. Any one of its servers scans a message.
    package struct Engine: Sendable, Equatable {
        package var name: String
        package var mode = CheckMode.on
        package var servers: [ScannerAddress] = []
        package var connections = 8
        package var timeout = Duration.seconds(30)
        package var onFailure = FilterAction.tempfail
        package var attempts = 3
        package var afterAttempts = FilterAction.hold
        /// Debian's StreamMaxLength.
        package var sizeOctetsLargest = 25 << 20
        /// Nil holds a message for `ScanReport.tooLarge`, and accepts it for `incomplete`.
        package var onTooLarge: FilterAction?
        package var staleAfter: Duration? = .seconds(3 * 86_400)
        package var onStale = FilterAction.accept
        package var upgradeAfter: Duration? = .seconds(365 * 86_400)
        package var minimumVersion = "1.4"

        package init(name: String) { self.name = name }
    }

    package struct Update: Sendable, Equatable {
        /// Nil if the node does not manage the database.
        package var directory: String?
        package var command = #"freshclam --stdout --log=/dev/null --datadir="$PWD""#
        package var interval: Duration? = .seconds(2 * 3600)
        package var timeout = Duration.seconds(600)
    }

    package var mode = CheckMode.on
    package var engines: [Engine] = []
    package var signatures: [String: SignatureClass] = [:]
    package var checkInterval = Duration.seconds(10)
    package var update = Update()
    /// False while the whole filter only watches.
    package var isEnforced = true

    package init() {}

    package var findingKinds: [FindingKind] {
        SignatureClass.allCases.map(\.findingKind) + [.blockedByScanner, .ignoredSignature]
    }
}
