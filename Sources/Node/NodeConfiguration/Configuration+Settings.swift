import Bounces
import LDAPClient
import MailValues
import MilterAndSpamdProtocols
import Pacing
import RoutingPolicy

extension Configuration {
    /// All defaults, with placeholders for the required names. They let the reader go on after an error in a
    /// name, so that it reports all errors at once.
    static var placeholder: Configuration {
        let domain = Domain("invalid")
        return Configuration(hostname: domain, postmaster: Mailbox(localPart: "postmaster", domain: domain))
    }

    /// The top level of the file. A setting may depend on those above it.
    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            nodeSettings
            Setting("tls", section: \.tls, TLSConfiguration.settings, "Certificates for TLS.")
            LDAPSettings.section
            Setting(
                "authentication", section: \.authentication, AuthenticationConfiguration.settings,
                "Client logins (SMTP AUTH).")
            Setting("limits", section: \.intake, IntakeConfiguration.settings, "Limits for incoming mail.")
            Setting(
                "gate", section: \.gate, GateConfiguration.settings,
                """
                Protection against abusive clients. The node counts unknown recipients, refused relay attempts, \
                failed logins and invalid commands for each client. One with many of these and little good mail has a \
                bad reputation; see `chappe reputation show`. The counts halve each day, and the members of a \
                cluster share them.
                The `reputation` setting of each listener selects the action. This section applies to all listeners.
                """)
            Setting("filter", section: \.filter, FilterConfiguration.settings, "Checks of incoming messages.")
            tenantsSection
            entriesSection
            accountsSection
            tokensSection
            CredentialConfiguration.section
            Setting(
                "relay", group: relaySettings,
                "Relay permissions. The node refuses mail that neither this section nor a login allows.")
            routesSection
            senderRoutesSection
            rewritingSettings
            archiveSection
            aliasSettings
            LearningConfiguration.mailboxCheck
            Setting("delivery", group: DeliveryConfiguration.settings, "Outgoing mail.")
            Setting("dns", section: \.dns, DNSConfiguration.settings, "DNS lookups.", .needsRestart)
            Setting(
                "check-records", list: \.checkedDomains, .domain,
                "Domains whose MX, SPF, DKIM and DMARC records `chappe doctor` checks, with the node's A and PTR records."
            )
            Setting(
                "queue", section: \.queue, QueueConfiguration.settings, "Storage of the mail queue.",
                .needsRestart)
            Setting(
                "admin", section: \.admin, AdminConfiguration.settings,
                "Access for the `chappe` command and for monitoring.",
                .needsRestartIf(nil) { $1.admin.needsRestart(since: $0.admin) }, .perNode)
            Setting(
                "cluster", section: \.cluster, ClusterConfiguration.settings,
                "Address and ports for cluster traffic. The node opens them only after `chappe init` or `chappe join`.",
                .needsRestart, .perNode)
            Setting("events", section: \.events, EventConfiguration.settings, "Event log.", .needsRestart)
            Setting("shutdown", group: shutdownSettings, "Stopping the node.")
            // Here, because the defaults and checks of a listener depend on the sections above.
            ListenerConfiguration.section
            senderRoutesCheck
            PolicySettings.section
            MilterSettings.section
            Setting(
                "outbound", group: OutboundConfiguration.settings,
                """
                Pools of source addresses; see runbooks/source-addresses.md. Mail for `relay.domains` and LMTP \
                deliveries use no pool.
                """, .shownBefore("dns"))
            Setting(
                "pace", group: PaceSettings.settings,
                "Limits for outgoing mail by provider; see runbooks/pace.md. They hold for the whole cluster.",
                .shownBefore("dns"))
            Setting(
                "copies", \.copies, .choice,
                """
                Whether a second member syncs each message before the 250; see runbooks/copies.md.
                - prefer: if none does in time, accept the message and copy it later;
                - require: if none does, answer 451;
                - local: make no copies.
                """, .shownBefore("dns"))
            Setting(
                "take-over-after", optional: \.takeOverAfter, .duration(from: "5s", to: "7d"),
                "Silence after which other members deliver this node's mail. Default: 5s with etcd; otherwise only after `chappe force-leave`. One of two members waits 5s more. If it starts alone, its own earlier mail also waits this long.",
                .example("15m"), .needsRestart, .shownBefore("dns"))
            Setting(
                "coordinator", \.coordinator, .choice,
                "Use of etcd. auto: in a new cluster of three or more; none: not until `chappe coordinator auto`; etcd: always.",
                .needsRestart,
                .shownBefore("dns"))
            Setting(
                "etcd", section: \.etcd, EtcdSettings.settings,
                "The etcd that decides take-overs and divides the limits of `pace`.", .needsRestart,
                .perNode,
                .shownBefore("dns"))
            Setting(
                "dkim", group: dkimSettings, "DKIM signatures; see runbooks/dkim.md.", .shownBefore("dns"))
            arcSection
            ChangeConfiguration.section
            Setting(
                "srs", section: \.srs, SRSConfiguration.settings,
                "Sender rewriting, so that forwarded mail passes SPF; see runbooks/forwarding.md.",
                .shownBefore("dns"))
            Setting(
                "bounces", section: \.bounces, BounceSettings.settings,
                "Bounces and complaints from other hosts, and the suppression list; see runbooks/bounces.md.",
                .shownBefore("dns"))
            providerSection
            tenantWatchSection
            domainObjects
            NodeOverrides.section
        }
    }

    /// The sections that contain `ConfigurationSource.ownSettings`.
    static var groundSettings: SettingTable<Self> {
        SettingTable<Self> {
            nodeSettings
            Setting("admin", section: \.admin, AdminConfiguration.settings, "")
        }
    }

    private static var nodeSettings: SettingTable<Self> {
        let hostname = SettingKind.domain.warning { name in
            name.name.contains(".")
                ? nil : "the name has no dot, so other mail servers may refuse it; use the full DNS name"
        }
        return SettingTable<Self> {
            Setting(
                "hostname", \.hostname, hostname,
                "DNS name of this node, used in the SMTP greeting, in Received headers and in bounces.",
                .required("set it to the DNS name of this node"), .preset("mx.example.org"), .perNode)
            // RFC 5321 §4.5.1
            Setting(
                "postmaster", \.postmaster, .mailbox,
                "Address that receives mail for postmaster at this node and at each relay domain.",
                .required("set it to the address of the person who runs this node"),
                .preset("postmaster@example.org"))
            Setting<Self>(step: { $1.relay = RelaySettings(hostname: $1.hostname, postmaster: $1.postmaster) }
            )
            Setting(
                "data-directory", \.dataDirectory, .path,
                "Directory for the queue and the node's keys. It belongs to `user`, and other users cannot read it.",
                .needsRestart, .perNode)
            Setting(
                "user", \.user, .shortName,
                """
                User that the node switches to after binding its ports. If the user cannot read this file and all \
                files that it refers to, the node does not start, because a reload would fail.
                """, .needsRestart)
            Setting("group", \.group, .shortName, "Group that the node switches to.", .needsRestart)
            Setting(
                "event-loops", optional: \.eventLoopCount, .count(1...1024),
                "Number of threads for sessions and deliveries. Default: one for each CPU; a quarter fewer if the filter is on.",
                .example("4"),
                .needsRestart, .perNode)
        }
    }

    private static var dkimSettings: SettingTable<Self> {
        SettingTable<Self> {
            Setting<Self>(step: { $1.dkimDirectory = $0.paths.input("dkim") })
            Setting(
                "directory", \.dkimDirectory, .input,
                """
                The node signs its clients' mail with each key DOMAIN/SELECTOR.key in this directory whose domain is in \
                From. `chappe dkim new DOMAIN` creates a key. Default: `dkim` beside this file.
                """, .example("dkim"))
        }
    }

    private static var shutdownSettings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "grace", \.shutdownGrace, .duration(from: "0s", to: "1h"),
                "time after SIGTERM until running transactions and deliveries are aborted")
            Setting(
                "park", \.parkTime, .duration(from: "0s", to: "1d"),
                "time after a planned stop in which the other members neither take over nor copy again")
            Setting("leave", \.leavesAtStop, .flag, "at SIGTERM, hand the queue over and leave the cluster")
        }
    }
}
