import ClusterInterface
import Cryptography
import FilterValues
import MailValues
import VirusProtocols

/// Since when a server has reported its versions. This gives an age where the scanner reports no date.
struct VersionHistory: Codable {
    struct Version: Codable, Equatable {
        var name: String
        var sinceMilliseconds: Int64

        var since: Timestamp { Timestamp(milliseconds: sinceMilliseconds) }
    }

    private static let lifetime = Duration.seconds(7 * 86_400)

    private(set) var product: Version?
    private(set) var database: Version?
    private var storedMilliseconds: Int64 = 0

    init() {}

    /// The history is stored in a shared table, so that a restart does not reset the ages.
    func updated(with info: ScannerInfo, of address: ScannerAddress, _ environment: ScanEnvironment) -> Self {
        let (now, cluster) = (environment.clock().milliseconds, environment.cluster)
        let key = SHA256.digest(of: Array(address.description.utf8))
        let stored = cluster?.values(key: key, in: .virusDatabases).first {
            $0.origin == cluster?.ownMember.id
        }
        let old = stored.flatMap { try? Self(json: $0.octets) } ?? self
        func version(_ name: String?, after previous: Version?) -> Version? {
            name == previous?.name ? previous : name.map { Version(name: $0, sinceMilliseconds: now) }
        }
        var new = old
        new.product = version(info.product, after: old.product)
        new.database = version(info.database, after: old.database)
        let expiresSoon = Duration.milliseconds(now - old.storedMilliseconds) > Self.lifetime / 4
        if stored == nil || expiresSoon || new.product != old.product || new.database != old.database {
            new.storedMilliseconds = now
            cluster?.publish(new.json, key: key, in: .virusDatabases, lifetime: Self.lifetime)
        }
        return new
    }
}
