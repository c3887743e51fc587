import MailValues
import Testing
import TransportSecurity

@Suite("Records and policies of MTA-STS and TLSRPT")
struct PolicyTextTests {
    private func octets(_ records: [String]) -> [[UInt8]] { records.map { Array($0.utf8) } }

    @Test(
        "exactly one valid record announces a policy",
        arguments: [
            (["v=STSv1; id=20160831085700Z;"], "20160831085700Z"),
            (["v=spf1 -all", "v=STSv1;x=y ;\tid=a1"], "a1"),
            (["v=STSv1; id=1", "v=STSv1; id=2"], nil),
            (["id=1; v=STSv1"], nil), (["v=STSv10; id=1"], nil), (["v=STSv1; id=a-b"], nil),
            (["v=STSv1;"], nil),
            (["v=STSv1; id=" + String(repeating: "1", count: 33)], nil),
        ] as [([String], String?)])
    func announcement(records: [String], id: String?) {
        #expect(PolicyRecord.policyID(in: octets(records)) == id)
    }

    @Test(
        "a policy is read with any line ends, and the first of two equal fields counts",
        arguments: ["\n", "\r\n", " \r\n\r\n"], ["", "\u{FEFF}"])
    func policy(lineEnd: String, start: String) throws {
        let lines = [
            "version: STSv1", "mode:enforce", "mode: none", "mx: MX.example.org.", "mx: *.example.net",
            "other: x",
            "max_age: 9999999999",
        ]
        let policy = try STSPolicy(Array((start + lines.joined(separator: lineEnd)).utf8))
        #expect(
            policy.lines == [
                "version: STSv1", "mode: enforce", "mx: mx.example.org", "mx: *.example.net",
                "max_age: 31557600",
            ])
        #expect(["mx.example.org", "a.example.net"].allSatisfy(policy.allows))
        #expect(
            !["example.net", "a.b.example.net", "a.mx.example.org", "aexample.net"].contains(
                where: policy.allows))
    }

    @Test(
        "an invalid policy is refused with its fault",
        arguments: [
            ("<html>", "version"), ("version: STSv1\nmode: report\nmx: a\nmax_age: 1", "mode"),
            ("version: STSv1\nmode: enforce\nmx: a\nmax_age: -1", "max_age"),
            ("version: STSv1\nmode: testing\nmx: *\nmax_age: 1", "mx"),
        ])
    func invalid(text: String, field: String) {
        #expect(
            #expect(throws: STSPolicy.Invalid.self) { try STSPolicy(Array(text.utf8)) }?.description.contains(
                field) == true)
    }

    @Test(
        "reports go only to plain addresses and to named HTTPS hosts",
        arguments: [
            (
                "mailto:a%2Bb@Example.org?subject=x , https://r.example:8443?a=1#b",
                ["mailto:a+b@example.org", "https://r.example:8443/?a=1"]
            ),
            (
                "mailto:a%0D%0ABcc@example.org,mailto:a@b@example.org,mailto:root@localhost,mailto:a%25b@example.org",
                []
            ),
            (
                "http://r.example/,https://u@r.example/,https://10.0.0.1/,https://0x7f.0x1/,https://[::1]/,https://",
                []
            ),
            (
                (1...9).map { "mailto:\($0 / 2)@a.example" }.joined(separator: ",") + ",mailto:x@a.example",
                (0...4).map { "mailto:\($0)@a.example" }
            ),
        ] as [(String, [String])])
    func targets(rua: String, expected: [String]) {
        #expect(
            PolicyRecord.reportTargets(in: octets(["v=TLSRPTv1; rua=\(rua)"])).map(\.description) == expected)
    }
}
