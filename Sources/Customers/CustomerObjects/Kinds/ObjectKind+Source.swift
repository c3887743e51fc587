import AdminProtocol

extension ObjectKind {
    static let sourceOutline = ObjectOutline(
        "source", path: "source-addresses", "A source address, with its node and its pool.",
        naming: "an IP address",
        [
            .init("node", .text, "The `hostname` of the node that uses it. Default: every node."),
            .init("pool", .text, "Default: the pool `default`."),
            .init("weight", .number, "Its share of the pool's mail. Default: 1."),
            .init("helloName", .text, "The name in EHLO."),
            .init(
                "local", .text,
                "Behind NAT: the address on the node's interface. The name is then the public address."),
            .init("floating", .flag, "Another member uses it while its `node` is away."),
            .init(
                "via", .text,
                "A proxy on the host that has it: socks5://ADDRESS:PORT or proxy-v2://ADDRESS:PORT."),
            .init(
                "credentials", .text, "The login at a SOCKS5 proxy, by its name in the section `credentials`."
            ),
            .init("warmUp", .flag, "It is new, and follows `pace.warm-up.plan`."),
        ])
}
