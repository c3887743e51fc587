import Bounces
import ConfigurationSupport
import Testing

@testable import NodeConfiguration

@Suite("The section bounces")
struct BounceConfigurationTests {
    @Test("report addresses need a secret")
    func secret() {
        let problems = ConfigurationFixture.problems(
            ConfigurationFixture.text("bounces: {addresses: [b@example.org]}"))
        #expect(problems.count == 1 && problems[0].contains("secret-file"))
    }

    @Test("an entry can last forever")
    func lifetimes() throws {
        let text = ConfigurationFixture.text("bounces: {after-bounce: forever, after-complaint: 1d}")
        let settings = try ConfigurationFixture.parse(text).bounces
        #expect(settings.bounceLifetime == nil && settings.complaintLifetime == .seconds(86_400))
    }
}
