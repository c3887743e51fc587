import ContentRules
package import FilterValues
package import Intake
import MailValues

/// Checks of complete messages.
package struct FilterConfiguration: Sendable, Equatable {
    package var mode = CheckMode.off
    package var decision = DecisionConfiguration()
    package var rules = RuleConfiguration()
    package var model = ModelConfiguration()
    package var files = FileConfiguration()
    package var lists = ListConfiguration()
    package var relays = OpenRelayConfiguration()
    package var viruses = VirusConfiguration()
    package var senders = SenderConfiguration()
    package var quarantine = QuarantineConfiguration()
    package var authentication = MailAuthenticationSettings()
    package var hosts = HostConfiguration()
    package var campaigns = CampaignConfiguration()
    package var learning = LearningConfiguration()
    package var rspamd = RspamdConfiguration()
    package var serve = ServeConfiguration()
    package init() {}

    var findingKinds: [FindingKind] {
        let parts: [[FindingKind]] = [
            decision.findingKinds, rules.findingKinds, model.findingKinds, files.findingKinds,
            lists.findingKinds,
            relays.findingKinds, viruses.findingKinds, learning.findingKinds, rspamd.findingKinds,
            learning.historyFindingKinds,
        ]
        return Array(parts.joined())
    }

    /// The modes that the rule files set, by the name of the rule.
    package var ruleModes: [String: CheckMode] {
        rules.files.contents.rules.reduce(into: [:]) { $0[$1.name] = $1.mode }
    }

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "mode", \.mode, .choice, "on, off, or watch: record what the filter would do", .preset("on"))
            Setting<Self>(step: { _, filter in
                guard filter.mode != .off else { return }
                filter.authentication.isEnabled = true
                filter.authentication.timeout = .seconds(5)
            })
            Setting(
                "authentication", section: \.authentication, MailAuthenticationSettings.settings,
                """
                SPF, DKIM, DMARC, ARC and reverse DNS checks for mail from clients that may not relay. The node adds \
                an Authentication-Results header, and `chappe explain` shows the results. Unless `mode` is off, \
                they count towards the score.
                """)
            RuleConfiguration.settings
            ModelConfiguration.settings
            FileConfiguration.settings
            ListConfiguration.settings
            OpenRelayConfiguration.settings
            VirusConfiguration.settings
            SenderConfiguration.settings
            QuarantineConfiguration.settings
            HostConfiguration.settings
            CampaignConfiguration.settings
            LearningConfiguration.settings
            RspamdConfiguration.settings
            ServeConfiguration.settings
            DecisionConfiguration.settings
        }
    }
}

extension MailAuthenticationSettings {
    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "enabled", \.isEnabled, .flag, "Run the checks. Default: true, unless `mode` is off.",
                .example("true"))
            Setting(
                "trusted-sealers", list: \.trustedSealers, .domain,
                """
                Forwarders and mailing lists whose ARC seals are checked: the exact d= domain of the newest \
                ARC-Seal header. The result appears as arc= and does not change the DMARC result.
                """)
            Setting(
                "timeout", \.timeout, .duration(from: "1s", to: "5m"),
                "Time for these checks, while the client waits; unfinished checks report temperror. Default: 5s, or 20s if `mode` is off.",
                .example("5s")
            )
            Setting(
                "server-name", optional: \.serverName, .domain,
                """
                Name in the Authentication-Results header. The node always removes incoming headers with this name or its \
                `hostname`. With several nodes, give all the same name and let your mail server trust only that one: \
                otherwise a sender can forge the header of another node. Default: `hostname`.
                """, .example("mail.example.org"))
        }
    }
}
