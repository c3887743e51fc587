import MailValues
import RoutingPolicy

extension Configuration {
    /// Files of recipients that have none, where `old` had some: an export that failed, more often than a wish.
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
                "`\(setting)`: the file has no recipient any more, and had \(known.count); if the node should refuse "
                    + "all mail for \(domain.pattern), write `recipients: []`")
        }
    }

    /// The setting that names the file; nil: the recipients stand in the configuration.
    private func recipientFile(of pattern: String) -> String? {
        let (start, end) = ("relay.domains.", ".recipients.file")
        return places.keys.first { setting in
            setting.hasPrefix(start) && setting.hasSuffix(end)
                && SettingKind.domainPattern.parse(String(setting.dropFirst(start.count).dropLast(end.count)))
                    == pattern
        }
    }
}
