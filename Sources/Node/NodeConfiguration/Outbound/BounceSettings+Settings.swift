import Bounces
import MailValues

extension BounceSettings {
    static var settings: SettingTable<Self> {
        let lifetime = SettingKind<Duration>.duration(from: "1m", to: "3650d").or("forever")
        let address = SettingKind<Mailbox>.mailbox.limited("an ASCII address") { $0.isASCII }
        return SettingTable<Self> {
            Setting(
                "suppress", \.suppresses, .flag,
                "refuse outgoing mail for addresses that do not exist or whose owners have complained")
            Setting(
                "on-suppressed", \.suppressedAction, .choice,
                "refuse a suppressed recipient, or accept, drop and report it; a tenant or an account can differ"
            )
            Setting(
                "senders", list: \.senders, .domainPattern,
                "only for mail from envelope senders in these domains; default: all outgoing mail")
            Setting(
                "addresses", list: \.addresses, address,
                "the node reads and discards mail for these addresses and their VERP forms")
            Setting("domains", list: \.domains, .domain, "the same for all addresses in these domains")
            Setting(
                "feedback-addresses", list: \.feedbackAddresses, address,
                "the same; also sent as CFBL-Address in signed mail from their domains")
            Setting(
                "secret-file", optional: \.secretFile, .secretFile,
                "one secret per line, the same on all nodes; the first one signs the ids in outgoing mail",
                .example("bounces.secret"), .comparedByContent)
            Setting("after-bounce", \.bounceLifetime, lifetime, "how long a bounce suppresses an address")
            Setting("after-complaint", \.complaintLifetime, lifetime, "how long a complaint does")
            Setting(
                "entries", \.entriesMost, .count(1...1_000_000_000),
                "size limit of the list, which tenants together may double; an entry needs up to 64 bytes of memory"
            )
            Setting<Self>(step: { section, settings in
                guard settings.readsReports, !section.has("secret-file") else { return }
                section.error(
                    "secret-file",
                    "is missing, so no report could be verified; name a file with the output of `openssl rand -hex 16`"
                )
            })
        }
    }
}

extension PlanReader {
    func bounces() -> BounceSettings {
        var settings = configuration.bounces
        if let file = settings.secretFile {
            settings.secrets = secrets(in: file, "bounces.secret-file") ?? []
        }
        if settings.isReportAddress(configuration.postmaster) {
            note(
                .error, "bounces",
                "the node would discard the mail for `postmaster`; use another address for reports")
        }
        return settings
    }
}
