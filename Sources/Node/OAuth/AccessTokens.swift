package import MailValues
package import Services
import Synchronization
import Timers

/// Keeps a valid access token for each smarthost login that uses OAuth.
package final class AccessTokens: Service {
    private let folder: String
    private let send: OAuthRequest.Sender
    private let clock: @Sendable () -> Timestamp
    private let byKey = Mutex<[String: TokenSource]>([:])
    let wakeup = Wakeup()

    /// - Parameters:
    ///   - folder: for the refresh tokens that replace the configured ones.
    ///   - clock: a monotonic one.
    package init(
        folder: String, send: @escaping OAuthRequest.Sender, clock: @escaping @Sendable () -> Timestamp
    ) {
        (self.folder, self.send, self.clock) = (folder, send, clock)
    }

    /// Takes the grants by their names in `credentials`. An unchanged grant keeps its token, and equal ones share it.
    package func adopt(_ grants: [String: TokenGrant]) {
        byKey.withLock { known in
            let sources = grants.sorted { $0.key < $1.key }.map { name, grant in
                (
                    grant.key,
                    known[grant.key] ?? TokenSource(name, grant, folder: folder, send: send, clock: clock)
                )
            }
            known = Dictionary(sources) { first, _ in first }
        }
        wakeup.request()
    }

    subscript(key: String) -> TokenSource? { byKey.withLock { $0[key] } }

    private var all: [TokenSource] { byKey.withLock { $0.values.sorted { $0.name < $1.name } } }

    package var sources: [SourceHealth] { all.map(\.health) }

    /// Also renews without mail, so an expired secret shows in the status, and a refresh token stays in use.
    package func run() async {
        await wakeup.run(pause: .zero, timeout: { all.map { $0.renewal - clock() }.min() }, renewDueTokens)
    }

    func renewDueTokens() async {
        await withDiscardingTaskGroup { group in
            for source in all { group.addTask { await source.renewIfDue() } }
        }
    }
}
