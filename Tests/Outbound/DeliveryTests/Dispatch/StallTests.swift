import MailValues
import QueueEngine
import Testing

@testable import Delivery

@Suite("Mail behind a connection that hangs")
struct StallTests {
    /// Four messages with this lifetime, and one connection that is being opened.
    private func driver(lifetime: Duration) -> DispatchDriver {
        var settings = DeliverySettings.example
        (settings.retry.lifetime, settings.retry.delayNotice) = (lifetime, nil)
        settings.limits.connectionsPerSite = 1
        let driver = DispatchDriver(settings: settings, seed: 1)
        for number in 1...4 { driver.mail(number, to: ["to.example"], pool: 0) }
        driver.found(driver.lookUps[0], host: "mx.to.example", provider: nil)
        return driver
    }

    private func expired(_ driver: DispatchDriver, after duration: Duration) -> [UInt64] {
        driver.wait(.seconds(1))
        driver.wait(duration - .seconds(1))
        return driver.state.pendingOutcomes.joined().map(\.work.id.low)
    }

    @Test("expires on time")
    func expires() {
        let driver = driver(lifetime: .seconds(600))
        driver.opened(0)
        #expect(expired(driver, after: .seconds(599)) == [])
        #expect(expired(driver, after: .seconds(2)) == [2, 3, 4])
    }

    @Test("overdue mail keeps its turn while the site takes mail")
    func flows() {
        let driver = driver(lifetime: .seconds(1))
        driver.opened(0)
        #expect(expired(driver, after: DispatchState.stallLongest) == [])
        driver.answered(0, isDelivered: true)
        #expect(expired(driver, after: DispatchState.stallLongest) == [])
        #expect(expired(driver, after: .seconds(2)) == [3, 4])
    }

    @Test("overdue mail waits for the first connection attempt")
    func opening() {
        #expect(expired(driver(lifetime: .seconds(1)), after: DispatchState.stallLongest * 2) == [])
    }
}
