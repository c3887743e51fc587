import ConfigurationSupport
import MailValues
import Pacing
import Testing

@testable import NodeConfiguration

@Suite("The section pace")
struct PaceConfigurationTests {
    private func text(_ pace: String) -> String {
        ConfigurationFixture.text("\ndelivery: {providers: {google.com: google}}\npace: {\(pace)}")
    }

    @Test("a suffix of host names becomes a provider")
    func providers() throws {
        let configuration = try ConfigurationFixture.parse(
            text("limits: {Google: {connections: 3}, .Orange.fr: {rates: [10 / Min, 5000/day]}}"))
        #expect(configuration.pace.limits["google"] == PaceLimits(connections: 3))
        #expect(configuration.pace.limits["orange.fr"]?.rates.map(\.description) == ["10/m", "5000/d"])
        #expect(configuration.delivery.providers["orange.fr"] == "orange.fr")
    }

    @Test(
        "a mistake is named with its remedy",
        arguments: [
            ("limits: {gogle: {connections: 1}}", "unknown provider `gogle`"),
            ("limits: {google.com: {connections: 1}}", "belongs to the provider `google`"),
            ("limits: {gmail.com: {connections: 1}}", "its MX hosts end in google.com"),
            ("tenants: {a: {rates: 1/s}}", "only to an account of that name"),
            ("limits: {google: {rates: 10}}", "a rate such as 10/s"),
            ("limits: {google: {rates: 10/32d}}", "a period of 1s to 31d"),
            (
                "limits: {google: {rates: [1/1s,1/2s,1/3s,1/4s,1/5s,1/6s,1/7s,1/8s,1/9s]}}",
                "more than 8 rates"
            ),
            (
                "unknown-recipients: {rates: [1/1s,1/2s,1/3s,1/4s,1/5s,1/6s,1/7s,1/8s,1/9s]}",
                "more than 8 rates"
            ),
            ("rules: {a: {pause: true}}", "would match every refusal"),
            ("rules: {a: {texts: [], pause: true}}", "would match every refusal"),
            ("rules: {a: {providers: default, codes: 421, pause: true}}", "leave `providers` out"),
            ("unknown-recipients: {count: 33}", "32"),
            ("rules: {a: {codes: 421, pause: true, threshold: 5}}", "such as 5/h"),
            ("rules: {a: {codes: 421}}", "the rule has no limit"),
            ("tenants: {a: {accounts: x}, b: {accounts: x}}", "already has a tenant"),
            ("warm-up: {addresses: 192.0.2.9}", "not in `outbound.addresses`"),
        ])
    func mistakes(pace: String, message: String) {
        let problems = ConfigurationFixture.problems(text(pace))
        #expect(problems.contains { $0.contains(message) }, "\(problems)")
    }

    @Test("an endpoint of etcd gets the usual port")
    func endpoints() throws {
        let configuration = try ConfigurationFixture.parse(
            ConfigurationFixture.text(
                "\ncoordinator: etcd\netcd: {endpoints: ['HTTPS://Etcd.example/', 'http://[::1]', 'http://a:1']}"
            ))
        #expect(
            configuration.etcd.endpoints == ["https://etcd.example:2379", "http://[::1]:2379", "http://a:1"])
    }

    @Test(
        "a mistake about etcd is named with its remedy",
        arguments: [
            ("etcd: {program: bin/etcd}", "an absolute path"),
            ("etcd: {endpoints: '10.0.0.5:2379'}", "a URL such as"),
            ("etcd: {endpoints: 'https://root:secret@a'}", "a URL such as"),
            ("etcd: {endpoints: 'http://a/v3'}", "without a path"),
        ])
    func etcdMistakes(text: String, message: String) {
        let problems = ConfigurationFixture.problems(ConfigurationFixture.text("\n" + text))
        #expect(problems.contains { $0.contains(message) }, "\(problems)")
    }
}
