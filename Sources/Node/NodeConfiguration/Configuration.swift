import Bounces
package import CustomerObjects
package import Figures
import HostSystem
package import Intake
package import LDAPClient
package import MailValues
package import MilterAndSpamdProtocols
package import Pacing
package import QueueEngine
package import RoutingPolicy

/// All settings of a node, read and checked. `Configuration.settings` declares and documents them.
///
/// If a module has its own type for settings, this type contains it, so that each default is written once.
package struct Configuration: Sendable {
    package var hostname: Domain
    package var postmaster: Mailbox
    /// The domains whose DNS records `chappe doctor` checks.
    package var checkedDomains: [Domain] = []
    package var dataDirectory = "/var/lib/chappe"
    package var user = "chappe"
    package var group = "chappe"
    package var eventLoopCount: Int?

    package var listeners: [ListenerConfiguration] = []
    package var tls = TLSConfiguration()
    package var authentication = AuthenticationConfiguration()
    package var intake = IntakeConfiguration()
    package var gate = GateConfiguration()
    package var filter = FilterConfiguration()
    package var directories: [String: LDAPSettings] = [:]
    package var recipientFiles: [RecipientFile] = []
    package var policyServices: [PolicySettings] = []
    package var milters: [MilterSettings] = []
    /// `accounts` is empty here; `NodePlan` reads the account file.
    package var relay: RelaySettings
    /// Users and passwords for next hops, by the name that routes give.
    package var credentials: [String: CredentialConfiguration] = [:]
    /// The aliases of this file are included in `relay.aliases`.
    var aliasesFile: String? = Configuration.systemAliasesFile
    var aliasesLeast: Int?
    var tableFiles: [TableFile] = []
    package var delivery = DeliveryConfiguration()
    package var outbound = OutboundConfiguration()
    /// Empty if the configuration does not come from a file.
    package var dkimDirectory = ""
    var bounces = BounceSettings()
    package var tenantWatch = TenantRule()
    package var changes: [ChangeRule] = []
    var arcDomain: Domain?
    var srs = SRSConfiguration()
    var pace = PaceSettings()
    var usesShippedPaceRules = true
    var replies = ReplyConfiguration()
    package var coordinator = CoordinatorKind.auto
    package var etcd = EtcdSettings()
    package var dns = DNSConfiguration()
    package var queue = QueueConfiguration()
    package var admin = AdminConfiguration()
    package var cluster = ClusterConfiguration()
    package var events = EventConfiguration()
    package var shutdownGrace: Duration = .seconds(30)
    package var parkTime: Duration = .seconds(120)
    package var leavesAtStop = false
    package var copies = CopyPolicy.prefer
    package var takeOverAfter: Duration?

    /// Equal on nodes that have the same settings.
    package internal(set) var sharedDigest: UInt64 = 0
    /// The same by section, in the order of `SharedSections.names`.
    package internal(set) var sharedSections: [UInt32] = []
    /// The same for the sections that are not in that list.
    package internal(set) var namedSections: [String: UInt32] = [:]
    /// Problems that do not prevent the use of the configuration.
    package internal(set) var warnings: [ConfigurationProblem] = []
    /// The problems of the keys that the node runs without.
    package internal(set) var unusableKeys: [String] = []
    var toleratesKeyProblem: @Sendable (String) -> Bool = { _ in false }
    /// The absolute paths of the files and directories that the settings name for reading, if they existed.
    var inputs: Set<String> = []

    /// The version of the cluster's configuration, and the path that it was applied from. Nil for the node's own file.
    package internal(set) var shared: (version: String, path: String)?

    /// The position of each setting in the file.
    var places: [String: Place] = [:]
    var origin: Origin?

    /// What the file contributes to the directory.
    package internal(set) var objects = FileObjects()
    /// `objects`, and in the plan of a node also its stored objects.
    package private(set) var directory = CustomerDirectory(clock: WallClock.now)

    package init(hostname: Domain, postmaster: Mailbox) {
        self.hostname = hostname
        self.postmaster = postmaster
        relay = RelaySettings(hostname: hostname, postmaster: postmaster)
    }
}

extension Configuration {
    /// Builds `directory` from `objects` as they are now, and from the stored objects of `customers`.
    package mutating func attach(to customers: CustomerDirectory?) {
        directory = CustomerDirectory(objects, above: customers ?? directory)
        relay.add(directory)
    }

    /// The position of a setting or, if it is absent, of the nearest enclosing section.
    package func place(of setting: String) -> Place {
        var name = setting[...]
        while true {  // ends: the name grows shorter
            if let place = places[String(name)] { return place }
            guard let end = name.lastIndex(where: { $0 == "." || $0 == "[" }) else { return .file }
            name = name[..<end]
        }
    }

    /// Whether the file contains the setting.
    package func isGiven(_ setting: String) -> Bool { places[setting] != nil }
}

/// An address to listen at or to send to.
package struct SocketEndpoint: Sendable, Hashable, CustomStringConvertible {
    package var address: IPAddress
    package var port: UInt16

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    package var description: String { address.isV4 ? "\(address):\(port)" : "[\(address)]:\(port)" }
}
