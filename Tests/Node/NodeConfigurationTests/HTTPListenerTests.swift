import ConfigurationSupport
import Testing

@Suite("Listeners for the injection API")
struct HTTPListenerTests {
    @Test(
        "a token never crosses the network unencrypted",
        arguments: [
            (#"kind: submission, address: "0.0.0.0:8443""#, nil),
            (#"kind: submission, address: "127.0.0.1:8000", tls: none"#, nil),
            (#"kind: submission, address: ["127.0.0.1:8000", "192.0.2.1:8000"], tls: none"#, "unencrypted"),
            (#"kind: submission, address: "0.0.0.0:8443", tls: starttls"#, "`implicit` or `none`"),
            (#"name: api, kind: mx, address: "0.0.0.0:8443""#, "`kind: submission`"),
        ] as [(String, String?)])
    func transport(settings: String, expected: String?) {
        let problems = ConfigurationFixture.problems(
            ConfigurationFixture.text(
                "  - {protocol: http, \(settings)}\nauthentication: {accounts: accounts}"))
        #expect(
            problems.map { $0.contains(expected ?? "") } == (expected == nil ? [] : [true]), "\(problems)")
    }
}
