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
    package init() {}

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, off, or watch: record what the filter would do")
            Setting(
                "authentication", section: \.authentication, MailAuthenticationSettings.settings,
                """
                SPF, DKIM, DMARC, ARC and reverse DNS checks for mail from clients that may not relay. The node adds \
                an Authentication-Results header, and `chappe explain` shows the results. It refuses no mail \
                because of them.
                """)
            RuleConfiguration.settings
            ModelConfiguration.settings
            FileConfiguration.settings
            ListConfiguration.settings
            OpenRelayConfiguration.settings
            VirusConfiguration.settings
            SenderConfiguration.settings
            QuarantineConfiguration.settings
            DecisionConfiguration.settings
        }
    }
}

extension MailAuthenticationSettings {
    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting("enabled", \.isEnabled, .flag, "run the checks")
            Setting(
                "trusted-sealers", list: \.trustedSealers, .domain,
                """
                Forwarders and mailing lists whose ARC seals are checked: the exact d= domain of the newest \
                ARC-Seal header. The result appears as arc= and does not change the DMARC result.
                """)
            Setting(
                "timeout", \.timeout, .duration(from: "1s", to: "5m"),
                "time for all checks of a message, while the client waits; unfinished checks report temperror"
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
