import Bounces
import MailAuthentication
import MailValues
import RoutingPolicy

extension Configuration {
    /// It must be read after `bounces`.
    static var providerSection: Setting<Self> {
        Setting(
            "provider", group: providerSettings,
            "Your own name on the mail of all clients, for the feedback loops of Gmail and Yahoo; see runbooks/bounces.md.",
            .shownBefore("dns"))
    }

    private static var providerSettings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "domain", optional: \.relay.provider.domain, .domain,
                "its DKIM keys add a second signature, which covers a Feedback-ID with tenant and mailing",
                .example("news.example.org"))
            Setting(
                "return-path", optional: \.relay.provider.returnPath,
                SettingKind<Mailbox>.mailbox.limited("an ASCII address") { $0.isASCII },
                "an envelope sender that each client may use; the node reads its bounces",
                .example("bounces@news.example.org"))
            Setting<Self>(step: { section, configuration in
                configuration.completeProvider()
                if section.has("return-path"), configuration.bounces.secretFile == nil {
                    section.error(
                        "return-path", "needs `bounces.secret-file`, or no bounce could be verified")
                }
            })
        }
    }

    /// The domains in which the node reads reports.
    var reportDomains: Set<Domain> {
        Set(bounces.domains + (bounces.addresses + bounces.feedbackAddresses).map(\.domain))
    }

    private mutating func completeProvider() {
        relay.provider.domain = relay.provider.domain.map { $0.aLabel ?? $0 }
        relay.provider.hasFeedbackAddress = relay.provider.domain.flatMap(bounces.feedbackAddress) != nil
        if let path = relay.provider.returnPath {
            if !bounces.addresses.contains(path) { bounces.addresses.append(path) }
            if !bounces.covers(.mailbox(path)) { bounces.senders.append(path.domain.name) }
        }
        // `check-records` has the MX records of these lead to the node. Mail for a reader there would come back.
        relay.reportDomains = reportDomains.intersection(checkedDomains)
            .subtracting([postmaster.domain, (relay.abuse ?? postmaster).domain])
    }
}

extension PlanReader {
    func checkProviderKeys(signer: DKIMSigner) {
        guard let domain = configuration.relay.provider.domain,
            signer.keys(for: domain, where: { $0.domain == domain.name && $0.tenant == nil }).isEmpty
        else { return }
        note(
            .warning, "provider.domain",
            "unless you have stored a key for it, mail gets no second signature and no Feedback-ID; run `chappe dkim new \(domain)`"
        )
    }
}
