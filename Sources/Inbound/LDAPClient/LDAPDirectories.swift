package import Services
import Synchronization
import Timers

/// The directories of a node, by name. A reload keeps the clients whose settings have not changed.
package final class LDAPDirectories: Service {
    private static let probeInterval = Duration.seconds(30)
    private static let probeIntervalAfterFailure = Duration.seconds(3)

    private let clients = Mutex<[String: LDAPClient]>([:])
    private let changes = Wakeup()

    package init() {}

    package subscript(name: String) -> LDAPClient? { clients.withLock { $0[name] } }

    package func adopt(_ directories: [String: LDAPSettings]) {
        clients.withLock { clients in
            clients = directories.mapValues { [clients] new in
                clients[new.name].flatMap { $0.settings == new ? $0 : nil } ?? LDAPClient(new)
            }
        }
        changes.request()
    }

    package var sources: [SourceHealth] { all.map(\.health) }

    package func run() async {
        await changes.run(pause: .zero, timeout: nextProbe) { await probe() }
    }

    /// Brings `sources` up to date.
    package func probe() async {
        await withDiscardingTaskGroup { group in
            for client in all { group.addTask { await client.probe() } }
        }
    }

    private var all: [LDAPClient] { clients.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) }

    private func nextProbe() -> Duration? {
        sources.map { $0.failure == nil ? Self.probeInterval : Self.probeIntervalAfterFailure }.min()
    }
}
