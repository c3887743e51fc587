import MailValues
import RoutingPolicy

extension Configuration {
    /// Errors for recipient files that are empty now but were not in `old`. The usual cause is a failed
    /// export.
    package func emptiedLists(since old: Configuration) -> [ConfigurationProblem] {
        relay.relayDomains.compactMap { domain in
            guard case .listed(let new) = domain.recipients, new.count == 0,
                let before = old.relay.relayDomains.first(where: { $0.pattern == domain.pattern }),
                case .listed(let known) = before.recipients, known.count > 0,
                let setting = recipientFile(of: domain.pattern)
            else { return nil }
            let place = place(of: setting)
            return ConfigurationProblem(
                .error, line: place.line, column: place.column,
                "`\(setting)`: the file had \(known.count) recipients and now has none; restore it, or, to refuse "
                    + "all mail for \(domain.pattern), write `recipients: []`")
        }
    }

    /// The setting that names the file. Nil if the configuration lists the recipients itself.
    private func recipientFile(of pattern: String) -> String? {
        let (start, end) = ("relay.domains.", ".recipients.file")
        return places.keys.first { setting in
            setting.hasPrefix(start) && setting.hasSuffix(end)
                && SettingKind.domainPattern.parse(String(setting.dropFirst(start.count).dropLast(end.count)))
                    == pattern
        }
    }
}
