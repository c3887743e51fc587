package import Bounces
import MailValues
package import Pacing
import SourceWatch
import Yams

/// The shipped file `replies.yaml`.
package struct ShippedReplies: Sendable {
    package private(set) var catalogue = ReplyCatalogue()
    package private(set) var paceRules: [ReplyRule] = []
    private(set) var smarthosts: [SmarthostPreset] = []
    /// Why the file cannot be used. Then nothing of it applies.
    package private(set) var problem: String?

    package init(files: ConfigurationFiles = .system) {
        let path = ShippedFiles.folder + "/replies.yaml"
        let paths = PathReader(directory: ShippedFiles.folder, files: files, problems: ProblemList())
        do {
            let root = try Yams.compose(yaml: Configuration.text(path: path, files: files))
            read(Section(root, path: "", paths: paths))
        } catch {
            problem = "\(path) is missing, unreadable or not YAML"
            return
        }
        if let first = paths.problems.inOrder.first(where: { $0.severity == .error }) {
            problem = "\(path):\(first.line): \(first.message)"
            (catalogue, paceRules, smarthosts) = (ReplyCatalogue(), [], [])
        }
    }

    private mutating func read(_ top: Section) {
        // It is the last table, so this also finds a file that was cut off.
        _ = top.require("providers", remedy: "the file is incomplete")
        let (rules, hosts) = (top.section("pace"), top.section("providers"))
        var configuration = Configuration.placeholder
        for (name, _) in rules.keys(.listName) {
            paceRules.append(PaceSettings.rule(name, in: rules.section(name), &configuration))
        }
        for (name, _) in hosts.keys(.listName) {
            for suffix in hosts.values(name, .domain) { catalogue.providers[suffix.name] = name }
        }
        let presets = top.section("smarthosts")
        for (name, _) in presets.keys(.listName) {
            let entry = presets.section(name)
            let hosts = entry.values("hosts", .domain).map(\.name)
            smarthosts.append(
                SmarthostPreset(name: name, hosts: hosts, limits: PaceSettings.limits(in: entry)))
            entry.finish()
        }
        ReplyCatalogue.settings.read(top, into: &catalogue)
    }

    /// Adds the hosts of each provider that `own` names. Hosts that already have a provider keep it.
    ///
    /// Other providers are not added, because that would change which hosts share the limits of `default`.
    func providers(completing own: [String: String]) -> [String: String] {
        var all = own
        for (suffix, provider) in catalogue.providers
        where !own.keys.contains(where: { ".\(suffix)".hasSuffix(".\($0)") }) {
            all[suffix] = own.values.filter { $0.lowercased() == provider }.min()
        }
        return all
    }
}

extension PlanReader {
    /// The operator's entries and rules, followed by the shipped ones.
    func replies(
        from shipped: ShippedReplies = ShippedReplies()
    ) -> (catalogue: ReplyCatalogue, pace: PaceSettings, providers: [String: String]) {
        let excluded = configuration.replies.excluded
        if let problem = shipped.problem {
            // Without the file, these would bounce mail after a block, and suppress good addresses.
            let isNeeded =
                configuration.bounces.suppresses || !configuration.outbound.sources.addresses.isEmpty
            note(
                isNeeded ? .error : .warning, "delivery.replies",
                "\(problem), so the node cannot interpret the replies of other hosts; install Chappe again")
        } else {
            let known = shipped.catalogue.names + shipped.paceRules.map(\.name)
            for name in excluded where !known.contains(name) {
                let meant = NearestName.of(name, in: known).map { "; did you mean `\($0)`?" } ?? ""
                note(.warning, "delivery.replies.without", "replies.yaml has no entry `\(name)`\(meant)")
            }
        }
        var pace = configuration.pace
        let unused = excluded + pace.rules.map(\.name)
        if configuration.usesShippedPaceRules {
            pace.shippedRules = shipped.paceRules.filter { !unused.contains($0.name) }
        }
        let providers = shipped.providers(completing: configuration.delivery.providers)
        pace.loginLimits = shipped.smarthosts.limits(for: configuration, providers: providers)
        return (configuration.replies.own.followed(by: shipped.catalogue, without: excluded), pace, providers)
    }
}
