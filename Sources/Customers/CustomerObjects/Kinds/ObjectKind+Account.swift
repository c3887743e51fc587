import AdminProtocol
import SMTPProtocol

extension ObjectKind {
    static let suppressedActions = ["refuse", "drop"]

    static let accountOutline = ObjectOutline(
        "account", path: "accounts", "A login for sending mail, or for the web page.",
        naming: "a login name; a tenant uses an address in one of its domains",
        [
            .init("password", .text, "The node stores only a verifier.", .secret),
            .init(
                "verifier", .text, "Instead of a password: SCRAM, as in the account file.", .secret),
            .init(
                "passwordHash", .text,
                "Instead of a password: another system's hash, such as $6$… or {SSHA256}…. The first login converts it.",
                .secret),
            .init("hashScheme", .text, "The scheme of a `passwordHash` that is not converted yet.", .shown),
            .init(
                "senders", .list,
                "Addresses or domains that it may send as, or none. Default: its own address, or else the tenant's domains."
            ),
            .init(
                "role", .text, "Its role on the web page. Default: no access.", choices: roles),
            .init(
                "totp", .text, "A second factor for the web page: 32 characters of Base32, or none.",
                .secret),
            .init("mailing", .text, "The mailing of its messages that name none."),
            .init(
                "mailKind", .text, "The kind of its messages that declare none.",
                choices: DeliveryRequest.Kind.allCases.map(\.rawValue)),
            .init(
                "onSuppressed", .text,
                "Refuse a suppressed recipient, or accept, drop and report it. Default: as its tenant.",
                choices: suppressedActions),
            .init("disabled", .flag, "It cannot log in."),
            .locked,
        ])
}
