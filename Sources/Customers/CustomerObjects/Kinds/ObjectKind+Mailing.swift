import AdminProtocol

extension ObjectKind {
    static let mailingOutline = ObjectOutline(
        "mailing", path: "mailings",
        "An order for the queued and later mail with one label, or for all of a tenant.",
        naming: "the label of the mailing, or * for all mail that the tenant sends",
        [
            .init("paused", .flag, "Its mail is accepted, and waits in the queue."),
            .init(
                "cancelled", .flag, "Its queued mail is dropped without a bounce, and new mail is refused."),
            .init("pool", .text, "The pool that its mail leaves from. A tenant chooses among its `pools`."),
            .init("note", .text, "Why the order exists."),
            .init(
                "locked", .flag, "The provider has given the order, so the tenant cannot undo it.", .provider),
            .init(
                "pausedByTenant", .flag, "The tenant has paused it, and can end that despite a lock.",
                .provider),
        ])
}
