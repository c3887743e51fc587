package import AdminProtocol
import HostSystem
package import RoutingPolicy
import Services
import SmallFiles
import Synchronization
import Timers

/// Reads recipient files again after they have changed. A file with an error leaves the earlier recipients in use.
package final class RecipientFileWatch: Service {
    /// A file is read when it has stayed the same for this long, so that its writer can finish.
    private static let interval = Duration.seconds(2)

    private struct Watched {
        var file: RecipientFile
        var lastSeen: [Int]?
        var problem: String?
    }

    private let state = Mutex<(files: [Watched], reloads: Int)>(([], 0))
    private let changes = Wakeup()
    private let adopted: @Sendable ([RecipientFile]) -> Void

    package init(adopted: @escaping @Sendable ([RecipientFile]) -> Void) { self.adopted = adopted }

    package func adopt(_ files: [RecipientFile]) {
        state.withLock { $0 = (files.map { Watched(file: $0, lastSeen: $0.version) }, $0.reloads + 1) }
        changes.request()
    }

    package func run() async {
        while await changes.wait(until: { state.withLock { !$0.files.isEmpty } }),
            await SharedTimer.pause(about: Self.interval)
        {
            await withTaskExecutorPreference(DiskExecutor.shared) { check() }
        }
    }

    package var problems: [NodeStatus.Problem] {
        state.withLock { $0.files }.compactMap { watched in
            watched.problem.map {
                .init(
                    .degraded,
                    "\(watched.file.path) has changed, but its earlier recipients stay in use (\($0))",
                    advice: "correct the file; `chappe reload` shows the details")
            }
        }
    }

    func check() {
        var (files, reloads) = state.withLock { $0 }
        let changed = files.indices.filter { Self.update(&files[$0]) }.map { files[$0].file }
        state.withLock { if $0.reloads == reloads { $0.files = files } }
        if !changed.isEmpty { adopted(changed) }
    }

    /// Returns true if it has replaced the recipients.
    private static func update(_ watched: inout Watched) -> Bool {
        let file = SmallFile(watched.file.path)
        let version = file.version
        guard exchange(&watched.lastSeen, with: version) == version, version != watched.file.version else {
            return false
        }
        do {
            let octets = try file.read(limitOctets: RecipientFile.octetsLargest)
            guard file.version == version else { return false }
            (watched.problem, watched.file.version) = (watched.file.adopt(octets), version)
        } catch { (watched.problem, watched.file.version) = (error.description, []) }
        return watched.problem == nil
    }
}
