import AdminProtocol

extension ObjectKind {
    static let tenantOutline = ObjectOutline(
        "tenant", path: "tenants", "A customer. Its users see only its own objects and mail.",
        naming: "lower-case letters, digits, dots and hyphens",
        [
            .init("title", .text, "The customer's full name.", .provider),
            .init(
                "suspended", .flag,
                "It cannot send or log in, and its queued mail waits. It still receives mail.", .provider),
            .init("paused", .flag, "The mail that it sends is accepted, and waits in the queue.", .provider),
            .init(
                "pool", .text, "The pool of source addresses for its domains, also for queued mail.",
                .provider),
            .init(
                "pools", .list, "Pools that it may choose for a mailing, while its `pool` is one of them.",
                .provider),
            .init(
                "copies", .text, "Whether its mail needs a second node. Default: as the listener's.",
                choices: ["prefer", "require", "local"], .provider),
            .init(
                "onSuppressed", .text,
                "Refuse a suppressed recipient, or accept, drop and report it. Default: `bounces.on-suppressed`.",
                choices: suppressedActions, .provider),
            .init("maxDomains", .number, "Quota of domains.", .provider),
            .init("maxAccounts", .number, "Quota of accounts.", .provider),
            .init(
                "maxRecipientsPerDay", .number, "Quota of outgoing recipients per day (UTC).",
                .provider),
            .init(
                "maxQueuedMessages", .number,
                "Quota of messages in each node's queue, for each direction. Default: only its share of the disk.",
                .provider),
            .init("rates", .list, "Limits for its mail to each provider, such as 5/s or 1000/h.", .provider),
        ])
}
