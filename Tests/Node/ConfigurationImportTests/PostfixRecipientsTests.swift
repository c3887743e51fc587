import Testing

@testable import ConfigurationImport

@Suite("Import: recipients of own domains")
struct PostfixRecipientsTests {
    private static let open = "relay_domains = a.example\n"
    private static let listed = open + "relay_recipient_maps = inline:{all@a.example=x, bob@a.example=x}\n"
    private static let list = "smtpd_recipient_restrictions = permit_mynetworks reject_unauth_destination "
    private static let access = list + "check_recipient_access hash:/etc/postfix/p"
    private static let refused = ["p": "all@a.example REJECT internal list"]
    private static let virtual = "virtual_alias_maps = hash:/etc/postfix/v\n"
    private static let info = ["v": "info@a.example bob@a.example"]
    private static let noDomains = #""::1"] routes"#

    private static let recipients: [Case] = [
        Case(listed + virtual, info, gives: "aliases: info@a.example: [bob@a.example]"),
        Case(
            listed + "recipient_canonical_maps = hash:/etc/postfix/v", info,
            gives: "recipients: info@a.example: bob@a.example"),
        Case(listed + virtual, ["v": "info@b.a.example bob@a.example"], gives: "b.a.example: recipients: []"),
        Case(listed + virtual + list + "inline:{info@a.example=REJECT}", info, gives: "rewrite: separators"),
        Case(listed + access, refused, gives: "recipients: [bob]"),
        Case(listed + access, ["p": "all@ 550 no"], gives: "recipients: [bob]"),
        Case(listed + access, ["p": "a.example REJECT\nbob@a.example DUNNO"], gives: "recipients: [bob]"),
        Case(
            listed + access
                + "\nsmtpd_restriction_classes = inner\ninner = check_sender_access hash:/s, reject",
            ["p": "all@a.example inner"], gives: "recipients: [bob]"),
        Case(listed + access, ["p": "all@a.example WARN do not reject"], gives: "recipients: [all, bob]"),
        Case(
            listed + list + "inline:{all@a.example=OK} hash:/etc/postfix/p", refused,
            gives: "recipients: [all, bob]"),
        Case(listed + list + "permit hash:/etc/postfix/p", refused, gives: "recipients: [all, bob]"),
        Case(listed + list + "reject", gives: "recipients: [all, bob]"),
        Case(listed + list + "reject_unverified_recipient", gives: "recipients: [all, bob]"),
        Case(open + list + "reject_unverified_recipient", gives: noDomains),
        Case(open + list + "warn_if_reject reject_unverified_recipient", gives: "recipients: any"),
        Case(open + access, ["p": "a.example reject_unverified_recipient"], gives: noDomains),
        Case(open + access, ["p": "a.example REJECT"], gives: noDomains),
        Case(
            open,
            [
                "master.cf":
                    "smtp inet n - y - - smtpd -o smtpd_recipient_restrictions=reject_unverified_recipient"
            ],
            gives: noDomains),
    ]

    @Test("`recipients` has the addresses that Postfix accepted from every client", arguments: recipients)
    func accepts(_ sample: Case) throws {
        #expect(try postfix(sample.input, files: sample.files).active.contains(sample.expected))
    }

    private static let steps: [Case] = [
        Case(
            listed + virtual + list + "inline:{info@a.example=REJECT}", info,
            gives: "`info@a.example`, so it is in a comment"),
        Case(
            listed + access, refused,
            gives: "who may send to `all@a.example`, so the node refuses their mail"),
        Case(open + access, refused, gives: "Every client can send to `all@a.example`, which"),
        Case(
            open + access, ["p": "b.a.example REJECT"], gives: "Every client can send to `b.a.example`, which"
        ),
        Case(listed + access, gives: "`check_recipient_access` restricted: cannot read /etc/postfix/p"),
        Case(
            open + list + "reject_unverified_recipient",
            gives: "`reject_unverified_recipient` did only at a fixed next hop"),
    ]

    @Test("a To do names the addresses that the node treats differently", arguments: steps)
    func names(_ sample: Case) throws {
        #expect(try postfix(sample.input, files: sample.files).steps.joined().contains(sample.expected))
    }
}
