import DNSRecords
package import MailValues
import SmallFiles
import Synchronization

/// The machine's `/etc/hosts`, reloaded when it changes.
package final class SystemHostsFile: Sendable {
    /// A longer file is ignored.
    private static let sizeLimit = 16 << 20

    private let path: String
    private let content = Mutex((stamp: [Int]?.none, hosts: HostsFile()))

    package init(path: String = "/etc/hosts") { self.path = path }

    /// Nil for a name that is not there, and where there is no such file.
    package func addresses(of name: String) -> [IPAddress]? {
        guard let name = DNSName.normalized(name) else { return nil }
        return content.withLock { content in
            let stamp = SmallFile(path).version
            if stamp != content.stamp {
                content = (stamp, stamp == nil ? HostsFile() : HostsFile(parsing: read()))
            }
            return content.hosts.addresses(of: name)
        }
    }

    private func read() -> [UInt8] {
        (try? SmallFile(path).read(limitOctets: Self.sizeLimit)) ?? []
    }
}
