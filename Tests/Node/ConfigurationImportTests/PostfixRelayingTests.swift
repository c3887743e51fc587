import Testing

@testable import ConfigurationImport

@Suite("Import: who may relay")
struct PostfixRelayingTests {
    private static let lan = "mynetworks = 127.0.0.1 10.0.0.0/22\n"
    private static let client = lan + "smtpd_client_restrictions = "
    private static let service = "smtp inet n - y - - smtpd"

    private static let networks: [Case] = [
        Case("", gives: #"127.0.0.1, "::1""#),
        Case("mynetworks =", gives: ""),
        Case(
            "mynetworks = 127.0.0.0/8 [::ffff:10.0.0.0]/104 [2001:db8::]/32",
            gives: #"127.0.0.0/8, "2001:db8::/32""#),
        Case("mynetworks = 10.0.0.1 # 10.0.0.2", gives: "10.0.0.1"),
        Case("mynetworks = !10.0.1.0/24 10.0.0.0/22", gives: "10.0.2.0/23, 10.0.0.0/24"),
        Case("mynetworks = 10.0.0.0/22 !10.0.1.0/24", gives: "10.0.0.0/22"),
        Case("mynetworks = 10.0.0.1 !gate.example.org 10.0.0.0/8", gives: "10.0.0.1"),
        Case("mynetworks = gate.example.org 10.0.0.1", gives: "10.0.0.1"),
        Case("mynetworks = 10.1.2.3/8 10.0.0.1", gives: ""),
        Case("mynetworks = 010.0.0.1", gives: ""),
        Case("mynetworks = ::1 10.0.0.1", gives: ""),
        Case("mynetworks = 0.0.0.0/0", gives: "127.0.0.0/8"),
        Case("mynetworks = /etc/postfix/missing 10.0.0.1", gives: ""),
        Case("mynetworks = !ldap:/etc/postfix/x 10.0.0.1", gives: ""),
        Case(
            "mynetworks = /etc/postfix/n", ["n": "# a\n!10.0.0.1\n10.0.0.0/31 # 10.9.9.9"], gives: "10.0.0.0"),
        Case("mynetworks = !/etc/postfix/n 10.0.0.0/31", ["n": "10.0.0.1"], gives: "10.0.0.0"),
        Case("mynetworks = /etc/postfix/n 10.0.0.1", ["n": "/etc/postfix/n /etc/postfix/n"], gives: ""),
        Case(
            "mynetworks = hash:/etc/postfix/n", ["n": "10.0.0.0/8 OK\n10.0.0.1 OK\n10.0.0.2"],
            gives: "10.0.0.1"),
        Case(
            "mynetworks = cidr:/etc/postfix/n", ["n": "10.0.0.0/24 x\nif 10.1.0.0/24\n10.0.0.0/8 x\nendif"],
            gives: "10.0.0.0/24"),
        Case(
            lan + "smtpd_relay_restrictions = permit_sasl_authenticated, reject_unauth_destination", gives: ""
        ),
        Case(lan + "smtpd_recipient_restrictions = reject_unauth_destination permit_mynetworks", gives: ""),
        Case(client + "warn_if_reject reject", gives: "127.0.0.1, 10.0.0.0/22"),
        Case(client + "strict\nsmtpd_restriction_classes = strict\nstrict = reject", gives: ""),
        Case(client + "loop\nsmtpd_restriction_classes = loop\nloop = loop loop", gives: ""),
        Case(
            client + "hash:/etc/postfix/a permit_mynetworks", ["a": "10.0.1 REJECT\n10.0.2 550 no"],
            gives: "127.0.0.1, 10.0.3.0/24, 10.0.0.0/24"),
        Case(
            client + "check_client_access cidr:/etc/postfix/a reject",
            ["a": "10.0.0.0/24 DUNNO\n10.0.0.0/23 OK"], gives: "10.0.1.0/24"),
        Case(
            client + "check_sender_access hash:/etc/postfix/a", ["a": "a@example.org REJECT"],
            gives: "127.0.0.1"),
        Case(
            client + "check_sender_access hash:/etc/postfix/a", ["a": "a@example.org OK"],
            gives: "127.0.0.1, 10.0.0.0/22"),
        Case(client + "check_policy_service unix:private/policy", gives: "127.0.0.1"),
        Case(
            client + "permit_mynetworks check_policy_service inet:127.0.0.1:9",
            gives: "127.0.0.1, 10.0.0.0/22"),
        Case(lan, ["master.cf": service + "\n -o mynetworks=10.0.0.1"], gives: "10.0.0.1"),
        Case(lan, ["master.cf": service + " -o { smtpd_relay_restrictions = reject }"], gives: ""),
        Case(
            lan, ["master.cf": "smtp inet n - y - 1 postscreen\nsmtpd pass - - y - - smtpd -o mynetworks="],
            gives: ""),
        Case(lan, ["master.cf": "#" + service], gives: "127.0.0.1"),
        Case(lan + "smtpd_upstream_proxy_protocol = haproxy", gives: "127.0.0.1"),
    ]

    @Test("relay.networks has no client that Postfix refused", arguments: networks)
    func relaying(_ sample: Case) throws {
        #expect(
            try postfix(sample.input, files: sample.files).active.contains(
                "relay: networks: [\(sample.expected)]"))
    }

    private static let screen = "postscreen_denylist_action = drop\npostscreen_access_list = "
    private static let table = "cidr:/etc/postfix/a, permit_mynetworks"
    private static let screening = "smtp inet n - y - 1 postscreen\nsmtpd pass - - y - - smtpd"
    private static let (all, half) = ("127.0.0.1, 10.0.0.0/22", "127.0.0.1, 10.0.2.0/23")
    private static let screens: [Case] = [
        Case(screen + table, gives: half),
        Case("postscreen_blacklist_action = enforce\npostscreen_access_list = " + table, gives: half),
        Case("postscreen_access_list = " + table, gives: all),
        Case(screen + table, ["master.cf": service], gives: all),
        Case(screen + "permit_mynetworks cidr:/etc/postfix/a", gives: all),
        Case(screen + "dunno reject", gives: all),
        Case(screen + "static:REJECT", gives: ""),
        Case(screen + table, ["a": "10.0.2.0/23 dunno\n10.0.0.0/8 reject"], gives: half),
        Case(screen + table, ["a": "0.0.0.0/0 permit_mynetworks, reject"], gives: all),
        Case(
            screen + "cidr:/etc/postfix/a reject", ["a": "10.0.0.0/24 dunno\n10.0.0.0/23 permit"],
            gives: "10.0.1.0/24"),
        Case(screen + "hash:/etc/postfix/a", ["a": "10.0.1 reject\n127.0.0.1 reject"], gives: "10.0.0.0/22"),
        Case(screen + table, ["a": "!10.0.0.0/24 reject"], gives: "127.0.0.1"),
        Case(screen + "mysql:/etc/postfix/a permit_mynetworks", gives: "127.0.0.1"),
        Case(screen + "permit_mynetworks mysql:/etc/postfix/a", gives: all),
        Case(
            screen + "permit_mynetworks reject",
            ["master.cf": screening + " -o mynetworks=10.0.0.1,10.9.0.1"],
            gives: "10.0.0.1"),
    ]

    @Test("relay.networks has no client that postscreen refused", arguments: screens)
    func postscreen(_ sample: Case) throws {
        let files = sample.files.merging(["master.cf": Self.screening, "a": "10.0.0.0/23 reject"]) { own, _ in
            own
        }
        #expect(
            try postfix(Self.lan + sample.input, files: files).active.contains(
                "networks: [\(sample.expected)]"))
    }

    private static let certificate = "smtpd_tls_cert_file = /c.pem\ninet_protocols = ipv4\n"
    private static let listeners: [Case] = [
        Case("", gives: #"kind: mx address: ["0.0.0.0:25", "[::]:25"] - name: local"#),
        Case(
            "inet_interfaces = loopback-only\ninet_protocols = ipv4",
            gives: #"kind: inside address: ["127.0.0.1:25"]"#),
        Case(client + "permit_mynetworks, reject", gives: #"kind: inside address: ["0.0.0.0:25""#),
        Case(
            client + "cidr:/etc/postfix/a", ["a": "10.0.0.0/8 OK\n0.0.0.0/0 REJECT"],
            gives: #"kind: inside address: ["0.0.0.0:25""#),
        Case(certificate + "smtpd_tls_security_level = encrypt", gives: #"["0.0.0.0:25"] require-tls: true"#),
        Case(
            screen + "permit_mynetworks reject", ["master.cf": screening],
            gives: #"kind: inside address: ["0.0.0.0:25""#),
        Case("smtpd_tls_security_level = encrypt", gives: "listeners: - name: local"),
        Case(
            certificate,
            [
                "master.cf":
                    "smtps inet n - y - - smtpd -o smtpd_tls_wrappermode=yes -o smtpd_sasl_auth_enable=yes"
            ], gives: #"kind: submission address: ["0.0.0.0:465"] tls: implicit"#),
        Case(
            lan, ["master.cf": service + "\n26 inet n - y - - smtpd -o mynetworks=10.0.0.1"],
            gives: #""[::]:25"] - name: local"#),
        Case(
            lan, ["master.cf": "127.0.0.1:10025 inet n - y - - smtpd -o content_filter="],
            gives: "listeners: - name: local"),
    ]

    @Test("a service becomes a listener only if that admits no more clients", arguments: listeners)
    func services(_ sample: Case) throws {
        #expect(try postfix(sample.input, files: sample.files).active.contains(sample.expected))
    }

    @Test("entries beyond the limits of a list are left out and reported")
    func limits() throws {
        let excluded = (0...ImportLimits.networks).map { _ in "!10.0.0.1" }.joined(separator: " ")
        let networks = try postfix("mynetworks = \(excluded) 10.0.0.0/8")
        #expect(
            networks.active.contains("networks: []") && networks.report.contains("more than 4096 networks"))
        let words = try postfix(
            "relay_domains = \(String(repeating: "/etc/postfix/n ", count: ImportLimits.listWords))a b.example",
            files: ["n": ""])
        #expect(!words.active.contains("b.example") && words.report.contains("more than 100000 entries"))
    }
}
