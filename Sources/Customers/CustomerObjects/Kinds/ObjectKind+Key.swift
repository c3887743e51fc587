import AdminProtocol

extension ObjectKind {
    static let keyOutline = ObjectOutline(
        "key", path: "keys", "A DKIM key.", naming: "SELECTOR._domainkey.DOMAIN",
        [
            .init("algorithm", .text, "For a new key. Default: rsa.", choices: ["rsa", "ed25519"]),
            .init("use", .text, "Default: signs.", choices: ["signs", "next", "retired"]),
            .init(
                "whenPublished", .flag,
                "With use=next: it signs once its record is published, and older keys of its algorithm retire."
            ),
            .init("privateKey", .text, "An existing key in PEM. Default: a new key.", .secret),
            .init("record", .text, "Publish this TXT record under the key's name.", .shown),
            .locked,
        ])
}
