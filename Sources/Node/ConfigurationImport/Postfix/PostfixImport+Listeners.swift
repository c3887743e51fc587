import MailValues

extension PostfixImport {
    /// An SMTP service of master.cf, with its options applied.
    private struct Receiver {
        var service: MasterService
        var port = 0
        var addresses: [IPAddress] = []
        var relaying = Restrictions.Relaying(networks: Networks())
        var admitsStrangers = false
        var offersLogin = false
        var requiresTLS = false
        var hasImplicitTLS = false
        var hasTLS = false
        var obstacle: String?

        var isLocal: Bool { addresses.allSatisfy(\.isLoopback) }
        var isForSubmission: Bool { offersLogin && port != 25 }
    }

    /// `relay.networks` applies to all listeners, so it comes from the main service, and a stricter service is left out.
    func listeners(
        hasCertificate: Bool, peers: inout ListenerPeers
    ) throws(ImportError) -> (listeners: YAMLEntry, networks: [YAMLEntry]) {
        let found = services.filter { $0.type == "inet" && ["smtpd", "postscreen"].contains($0.command) }
        if let extra = found.dropFirst(ImportLimits.listeners).first {
            throw ImportError(
                extra.place, "there are more than \(ImportLimits.listeners) SMTP services; remove some")
        }
        let receivers = found.map { screened(receiver($0), by: $0) }
        let candidates = receivers.filter { $0.obstacle == nil && !$0.isForSubmission }
        let main =
            candidates.first { $0.port == 25 && !$0.isLocal } ?? candidates.first { $0.port == 25 }
            ?? candidates.first
        recipientAccess = candidates.filter { !$0.isLocal || $0.service.name == main?.service.name }.map {
            reading(as: $0.service) { RecipientAccess(self) }
        }
        let (networks, networkSettings) = relayNetworks(of: main)
        var (sections, names, used): ([[YAMLEntry]], Set<String>, [(IPAddress, Int)]) = ([], [], [])
        func isFree(_ address: IPAddress, _ port: Int) -> Bool {
            !used.contains {
                $1 == port && $0.isV4 == address.isV4
                    && ($0 == address || $0.isWildcard || address.isWildcard)
            }
        }
        for receiver in receivers {
            let label = "service \(receiver.service.name)"
            let isTaken = !receiver.addresses.allSatisfy { isFree($0, receiver.port) }
            if let cause = isTaken
                ? "another listener has its address" : obstacle(to: receiver, networks, hasCertificate)
            {
                items.append(ImportItem(receiver.service.place, label, .notTaken, cause))
                steps.append("The service \(receiver.service.name.shown) has no listener: \(cause).")
                continue
            }
            used += receiver.addresses.map { ($0, receiver.port) }
            let section = section(for: receiver, hasCertificate: hasCertificate, names: &names)
            sections.append(section)
            reading(as: receiver.service) {
                peers.add(listener: section[0].summary, isForSubmission: receiver.isForSubmission)
            }
        }
        if isFree(.v4(0x7F00_0001), 2525) {
            sections.append([
                YAMLEntry("name", "local".freeName(in: &names)), YAMLEntry("kind", "inside"),
                YAMLEntry("address", "127.0.0.1:2525"),
            ])
        }
        reportListenerParameters()
        return (YAMLEntry("listeners", value: .sections(sections)), networkSettings)
    }

    private func receiver(_ service: MasterService) -> Receiver {
        var service = service
        if service.command == "postscreen",
            let behind = services.first(where: { $0.type == "pass" && $0.command == "smtpd" })
        {
            service.overrides.merge(behind.overrides) { _, inner in inner }
        }
        var receiver = Receiver(service: service)
        let (host, port) = service.name.contains(":") ? service.name.hostAndPort : ("", service.name)
        receiver.port = port?.port ?? 0
        receiver.addresses = addresses(of: host.isEmpty ? parameters.words("inet_interfaces") : [host])
        let isDisabled = parameters.words("master_service_disable").contains {
            ["inet", "\(service.name).inet", "\(service.name)/inet"].contains($0)
        }
        reading(as: service) {
            let (restrictions, level) = (
                Restrictions(self), parameters["smtpd_tls_security_level"].lowercased()
            )
            let needsCertificate = parameters.isOn("smtpd_tls_req_ccert")
            receiver.relaying = restrictions.relaying(from: trustedNetworks().networks)
            receiver.admitsStrangers = restrictions.admitsStrangers
            receiver.offersLogin = parameters.isOn("smtpd_sasl_auth_enable")
            receiver.hasImplicitTLS = parameters.isOn("smtpd_tls_wrappermode")
            receiver.requiresTLS =
                receiver.hasImplicitTLS
                || (level.isEmpty ? parameters.isOn("smtpd_enforce_tls") : level == "encrypt")
            receiver.hasTLS =
                receiver.requiresTLS || (level.isEmpty ? parameters.isOn("smtpd_use_tls") : level != "none")
            let obstacles: [(Bool, String)] = [
                (isDisabled, "master_service_disable turns it off"),
                (
                    receiver.port == 0 || receiver.addresses.isEmpty,
                    "it has no IP address or port that the import can read"
                ),
                // The balancer is often in mynetworks, so without the PROXY header all its clients could relay.
                (
                    !parameters["\(service.command)_upstream_proxy_protocol"].isEmpty,
                    "it is behind a load balancer; add a listener with `proxy-protocol-from`"
                ),
                (needsCertificate, "it requires client certificates; see `relay.client-certificates`"),
                (
                    receiver.port != 25 && receiver.isLocal && service.overrides["content_filter"] == "",
                    "it receives mail back from a content filter"
                ),
            ]
            receiver.obstacle = obstacles.first(where: \.0)?.1
        }
        return receiver
    }

    /// postscreen has its own options, and not those of the `smtpd` behind it.
    private func screened(_ receiver: Receiver, by service: MasterService) -> Receiver {
        guard service.command == "postscreen",
            let screen = reading(as: service, { Postscreen(self, clients: receiver.relaying.networks) })
        else { return receiver }
        var receiver = receiver
        receiver.relaying.networks = screen.networks
        if !screen.isExact {
            receiver.relaying.doubt = receiver.relaying.doubt ?? "a table in \(Postscreen.parameter)"
        }
        if !screen.admitsStrangers { receiver.admitsStrangers = false }
        report(
            ifSet: Postscreen.parameter, "postscreen_denylist_action", "postscreen_blacklist_action",
            as: .changed,
            "used to find out who may relay; Chappe does not block the listed clients")
        if reading(as: service, { parameters[Postscreen.parameter].contains(":") }) {
            steps.append(
                "The node does not block the clients in `\(Postscreen.parameter)`. See `chappe block add`.")
        }
        return receiver
    }

    private func addresses(of interfaces: [String]) -> [IPAddress] {
        let protocols = parameters.words("inet_protocols").map { $0.lowercased() }
        var addresses: [IPAddress] = []
        for word in interfaces.prefix(while: { !$0.hasPrefix("#") }) {
            switch word.lowercased() {
            case "all": addresses += [.v4(0), .v6(high: 0, low: 0)]
            case "loopback-only", "localhost": addresses += [.v4(0x7F00_0001), .v6(high: 0, low: 1)]
            default:
                if let address = IPAddress(word.filter { $0 != "[" && $0 != "]" }), address.canListen {
                    addresses.append(address)
                } else {
                    steps.append("Postfix listens on \(word.shown). Add its IP address to `listeners`.")
                }
            }
        }
        let wildcards = addresses.filter(\.isWildcard)
        return addresses.withoutRepeats.filter { address in
            (protocols.contains("all") || protocols.contains(address.isV4 ? "ipv4" : "ipv6"))
                && (address.isWildcard || !wildcards.contains { $0.isV4 == address.isV4 })
        }
    }

    private func obstacle(to receiver: Receiver, _ networks: Networks, _ hasCertificate: Bool) -> String? {
        if let obstacle = receiver.obstacle { return obstacle }
        if !hasCertificate, receiver.requiresTLS || receiver.isForSubmission {
            return "it needs a certificate in `tls.certificates`"
        }
        let reaching = receiver.isLocal ? networks.part(in: .loopback) : networks
        guard !receiver.isForSubmission, !reaching.without(receiver.relaying.certain).isEmpty else {
            return nil
        }
        return "it lets fewer clients relay than `relay.networks`, which applies to all listeners"
    }

    private func section(
        for receiver: Receiver, hasCertificate: Bool, names: inout Set<String>
    ) -> [YAMLEntry] {
        let kind =
            receiver.isForSubmission
            ? "submission" : receiver.admitsStrangers && !receiver.isLocal ? "mx" : "inside"
        let name = (receiver.port == 25 ? kind : "\(kind)-\(receiver.port)").freeName(in: &names)
        let addresses = receiver.addresses.map {
            $0.isV4 ? "\($0):\(receiver.port)" : "[\($0)]:\(receiver.port)"
        }
        var section = [
            YAMLEntry("name", name), YAMLEntry("kind", kind), YAMLEntry("address", list: addresses),
        ]
        var differences: [String] = []
        if receiver.hasImplicitTLS {
            section.append(YAMLEntry("tls", "implicit"))
        } else if receiver.requiresTLS {
            section.append(YAMLEntry("require-tls", "true"))
        } else if receiver.isForSubmission {
            differences.append("it requires TLS")
        } else if hasCertificate, !receiver.hasTLS {
            section.append(YAMLEntry("tls", "none"))
        }
        if receiver.isForSubmission {
            differences.append("every client must log in")
        } else if receiver.offersLogin {
            differences.append("it offers no login until you set `authentication: true`")
        }
        if kind == "inside", !receiver.isLocal {
            differences.append(
                "it accepts only clients in `relay.networks`, because a restriction list refuses all others")
            steps.append(
                "The listener `\(name)` accepts only `relay.networks`. If others send to your domains, set `kind: mx`."
            )
        }
        let options = receiver.service.overrides.keys.filter { name in
            !Restrictions.parameters.contains(name) && !Self.listenerParameters.contains(name)
                && name != "mynetworks"
        }
        if !options.isEmpty {
            differences.append(
                "these options are left out: " + options.sorted().map(\.shown).joined(separator: ", "))
        }
        let reason = (["the listener `\(name)`"] + differences).joined(separator: "; ")
        items.append(
            ImportItem(
                receiver.service.place, "service \(receiver.service.name)",
                differences.isEmpty ? .taken : .changed, reason))
        return section
    }

    private static let listenerParameters = [
        "inet_interfaces", "smtpd_tls_security_level", "smtpd_use_tls", "smtpd_enforce_tls",
        "smtpd_tls_wrappermode",
        "smtpd_sasl_auth_enable", "master_service_disable",
    ]

    private func reportListenerParameters() {
        for name in Self.listenerParameters where name != "smtpd_sasl_auth_enable" {
            report(ifSet: name, as: .taken, "applied to `listeners`; see the lines for the services")
        }
        for (name, restrictions) in Restrictions(self).lists
        where !restrictions.isEmpty && parameters.isSet(name) {
            let applied = [
                "permit", "permit_mynetworks", "reject", "reject_unauth_destination",
                "defer_unauth_destination", "check_policy_service", "reject_unverified_recipient",
            ]
            let others = restrictions.map(\.name).withoutRepeats.filter {
                !applied.contains($0) && !Self.isBlockList($0)
            }
            let rest =
                others.isEmpty ? "" : "; Chappe does not apply " + others.map(\.shown).joined(separator: ", ")
            report(name, others.isEmpty ? .taken : .changed, "used to find out who may relay" + rest)
            if others.contains(where: { $0.hasPrefix("check_") }) {
                steps.append(
                    "Access tables are not taken over. See `chappe block add` and `chappe allow add`."
                )
            }
        }
    }

    private func relayNetworks(of main: Receiver?) -> (Networks, [YAMLEntry]) {
        let (trusted, doubts) = reading(as: main?.service) { trustedNetworks() }
        // Without an SMTP service, only local programs could send.
        let relaying = main?.relaying ?? Restrictions.Relaying(networks: trusted.part(in: .loopback))
        var differences = doubts
        if !parameters.isSet("mynetworks"), main?.service.overrides["mynetworks"] == nil {
            differences.append(
                "it is not set, and the import does not guess the machine's other addresses and subnets")
            report(ifSet: "mynetworks_style", as: .changed, "only loopback is taken over")
        }
        if !trusted.without(relaying.networks).isEmpty {
            differences.append(
                main == nil
                    ? "no SMTP service is taken over for the others"
                    : "a restriction refuses the other clients of mynetworks")
        }
        var settings = [YAMLEntry("networks", list: relaying.certain.texts)]
        if let doubt = relaying.doubt, relaying.certain != relaying.networks {
            differences.append(
                "the others are in a comment, because \(doubt) can refuse their mail and Chappe cannot apply it"
            )
            settings.append(YAMLEntry("networks", list: relaying.networks.texts).inactive)
        }
        let count = relaying.certain.all.count
        let result =
            count > 6
            ? "\(count) networks" : count == 0 ? "none" : relaying.certain.texts.joined(separator: ", ")
        report(
            "mynetworks", differences.isEmpty ? .taken : .changed,
            (["relay.networks: \(result)"] + differences.prefix(10)).joined(separator: "; "))
        if !differences.isEmpty {
            steps.append(
                "Check `relay.networks`: it may lack clients that Postfix relayed for (\(differences[0])).")
        }
        return (relaying.certain, settings)
    }
}

extension Restrictions.Relaying {
    /// In doubt only local programs relay. Postfix applied no restrictions to their use of `sendmail`.
    fileprivate var certain: Networks {
        doubt == nil || networks.without(.loopback).isEmpty ? networks : networks.part(in: .loopback)
    }
}

extension IPAddress {
    fileprivate var isWildcard: Bool { octets.allSatisfy { $0 == 0 } }
    fileprivate var isLoopback: Bool { Networks.loopback.all.contains { $0.contains(self) } }
    /// Not multicast or broadcast.
    fileprivate var canListen: Bool { octets[0] < (isV4 ? 224 : 255) }
}
