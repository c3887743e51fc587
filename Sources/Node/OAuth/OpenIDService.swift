package import MailValues
package import Services
import Synchronization
import Timers

/// Holds the provider of the current configuration, and checks that it answers.
package final class OpenIDService: Service {
    private static let probeInterval = Duration.seconds(30)

    private let send: OAuthRequest.Sender
    private let clock: @Sendable () -> Timestamp
    private let current = Mutex<OpenIDLogin?>(nil)
    private let wakeup = Wakeup()

    package init(send: @escaping OAuthRequest.Sender, clock: @escaping @Sendable () -> Timestamp) {
        (self.send, self.clock) = (send, clock)
    }

    package var login: OpenIDLogin? { current.withLock { $0 } }
    package var sources: [SourceHealth] { login.map { [$0.health] } ?? [] }

    package func adopt(_ settings: OpenIDSettings?) {
        guard settings != login?.settings else { return }
        current.withLock { $0 = settings.map { OpenIDLogin($0, send: send) } }
        wakeup.request()
    }

    package func run() async {
        func interval() -> Duration? { login == nil ? nil : Self.probeInterval }
        await wakeup.run(pause: .zero, timeout: interval) {
            await login?.probe(now: clock())
        }
    }
}
