import ConfigurationSupport
import Figures
import NodeConfiguration
import Testing

@Suite("The section tenant-watch")
struct TenantWatchConfigurationTests {
    private func text(_ settings: String) -> String {
        ConfigurationFixture.text("\ntenant-watch: {\(settings)}")
    }

    @Test("a further limit keeps the shipped warning, and `never` ends it")
    func limits() throws {
        let rule = try ConfigurationFixture.parse(text("complaints: {pause: 1%}, bounces: {warn: never}"))
            .tenantWatch
        #expect(rule.complaints.warn == Percentage(0.3) && rule.complaints.pause == Percentage(1))
        #expect(rule.bounces.warn == nil)
    }

    @Test(
        "a move needs a pool, and a limit its sign",
        arguments: [("bounces: {move: 5%}", "name the pool"), ("bounces: {pause: 0.05}", "a percentage")])
    func problems(settings: String, part: String) {
        #expect(ConfigurationFixture.problems(text(settings)).contains { $0.contains(part) })
    }
}
