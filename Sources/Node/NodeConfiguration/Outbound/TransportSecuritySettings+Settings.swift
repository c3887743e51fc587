import MailValues
import TransportSecurity

extension TransportSecuritySettings {
    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "tls-policies", group: policySettings,
                """
                TLS policies that recipient domains publish; see runbooks/tls-policies.md. If no MX host meets an \
                enforced policy, the mail waits.
                """)
            Setting(
                "tls-reports", group: reportSettings,
                "Daily reports to the recipient domains that ask for them (TLSRPT).")
        }
    }

    private static var policySettings: SettingTable<Self> {
        SettingTable<Self> {
            Setting("dane", \.usesDANE, .flag, "verify hosts with their signed TLSA records")
            Setting("mta-sts", \.usesSTS, .flag, "download policies with HTTPS and follow them")
            Setting("ignore", list: \.ignored, .domainPattern, "domains whose policies do not apply")
            Setting("require-dane", list: \.daneOnly, .domainPattern, "domains that get mail only with DANE")
            Setting<Self>(step: { section, settings in
                for name in settings.daneOnly where settings.ignored.contains(name) {
                    section.error("ignore", "names \(name), which is also in `require-dane`; remove one")
                }
            })
        }
    }

    private static var reportSettings: SettingTable<Self> {
        let sender = SettingKind<Mailbox>.mailbox.limited("an address whose local part is ASCII") {
            $0.localPart.allSatisfy(\.isASCII)
        }
        return SettingTable<Self> {
            Setting(
                "from", optional: \.reportSender, sender,
                "sender and contact address; its domain needs a DKIM key. Without it, the node sends no reports",
                .example("tls-reports@example.org"))
            Setting(
                "organization", optional: \.organization, .text,
                "name in the reports; default: the domain of `from`",
                .example("Example Inc."))
        }
    }
}
