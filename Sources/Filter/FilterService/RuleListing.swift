package import AdminProtocol
import BlockLists
import ClusterInterface
import FileInspection
import FilterPolicy
import FilterValues
import Intake
import NodeConfiguration
import VirusProtocols

/// The findings and thresholds of a configuration: what `chappe rules ls` shows.
package struct RuleListing: Codable, Sendable {
    package struct Rule: Codable, Sendable {
        package let name: String
        package let weight: Double
        package let mode: String
        package let cause: String
        package let summary: String
        /// On this node since its start, counted or not. Nil without a node.
        package let hits: Int?
    }

    /// The site's own rate of false positives, over all members.
    package struct Rate: Codable, Sendable, Equatable {
        /// Mail that was answered, released or allowed, or came from a correspondent. Old messages count less.
        package let goodMessages: Int
        /// The share of them that reaches the spam threshold in force without a bonus for the sender.
        package let percent: Double
        /// Nil if the thresholds do not follow the rate.
        package let percentAimedAt: Double?
        /// Points by which the thresholds have moved.
        package let shift: Double
        package let summary: String
    }

    package var schema = AdminAPI.schema
    package let mode: String
    package var rules: [Rule]
    /// Points by direction and action.
    package let thresholds: [String: [String: Double]]
    /// Nil if a score alone may reject a message.
    package let whyNotRejecting: String?
    /// Messages that this node has filtered since its start.
    package let messages: Int?
    /// The mode of the campaign detection. Nil from an older node.
    package let campaigns: String?
    /// Nil without a node, and from an older one.
    package let falsePositives: Rate?

    /// The lines below the table.
    package var summary: [String] {
        let levels = MailDirection.allCases.map { direction in
            let actions = (thresholds[direction.rawValue] ?? [:]).sorted {
                ($0.value, $0.key) < ($1.value, $1.key)
            }
            let text = actions.map { "\($0.key) \(Points.text($0.value))" }.joined(separator: ", ")
            return "Thresholds for \(direction.rawValue) mail: \(text.isEmpty ? "none" : text)."
        }
        let rejecting =
            whyNotRejecting.map { "A score alone rejects nothing: \($0)." } ?? "Rejecting by score is on."
        let state = messages.map {
            ["filter.mode is \(mode). Messages filtered since this node started: \($0)."]
        }
        return levels + [falsePositives?.summary, rejecting].compactMap { $0 } + (state ?? [])
    }
}

extension MailFilter {
    package var listing: RuleListing {
        let plan = plan
        let hits = isInNode ? statistics.hits : nil
        let rules = plan.filter.findingKindsByMode.flatMap { mode, kinds in
            kinds.map { kind in
                let standard = Finding(
                    kind.name, weight: kind.weight, evidence: "", isWatched: mode == .watch)
                let finding = mode == .off ? nil : plan.policy.scoring.configured(standard)
                let mode: CheckMode = finding.map { $0.isWatched ? .watch : .on } ?? .off
                return RuleListing.Rule(
                    name: kind.name, weight: finding?.weight ?? kind.weight, mode: mode.rawValue,
                    cause: kind.cause,
                    summary: kind.summary, hits: hits.map { $0.byName[kind.name] ?? 0 })
            }
        }
        var thresholds: [String: [String: Double]] = [:]
        for direction in MailDirection.allCases {
            for action in Thresholds.actions {
                thresholds[direction.rawValue, default: [:]][action.rawValue] = plan.policy.thresholds[
                    direction
                ].points(for: action)
            }
        }
        return RuleListing(
            mode: plan.filter.mode.rawValue, rules: rules.sorted { $0.name < $1.name },
            thresholds: thresholds,
            whyNotRejecting: plan.policy.whyNotRejecting(goodMessages: goodMail.total),
            messages: hits?.messages,
            campaigns: (plan.filter.mode == .off ? .off : plan.filter.campaigns.mode).rawValue,
            falsePositives: isInNode ? RuleListing.Rate(siteRate.scores, plan) : nil)
    }
}

extension RuleListing.Rate {
    fileprivate init(_ scores: GoodScores, _ plan: FilterPlan) {
        let points = plan.policy.thresholds.incoming.points(for: .tag) ?? plan.filter.spamPoints
        goodMessages = Int(scores.messages.rounded())
        percent = (scores.messages(reaching: points) / max(scores.messages, 1) * 10_000).rounded() / 100
        (percentAimedAt, shift) = (plan.percentAimedAt, plan.shift)
        var text =
            goodMessages == 0
            ? "False positives at this site: not measured, because no message has proved good yet."
            : "False positives at this site: \(percent)% of \(goodMessages) good messages reach \(Points.text(points)) points without a bonus for the sender."
        if plan.percentAimedAt != nil, scores.messages < GoodScores.messagesFewest {
            text += " Thresholds follow this rate from \(Int(GoodScores.messagesFewest)) messages."
        } else if let aim = plan.percentAimedAt {
            text += " The aim is \(aim)%"
            text +=
                plan.shift == 0
                ? "."
                : ", so `tag` is \(Points.text(abs(plan.shift))) points \(plan.shift > 0 ? "higher" : "lower") than at first."
        }
        summary = text
    }
}

extension FilterConfiguration {
    /// All findings, with the mode that their part, list or rule has.
    fileprivate var findingKindsByMode: [(mode: CheckMode, kinds: [FindingKind])] {
        var groups: [(mode: CheckMode, kinds: [FindingKind])] = []
        func add(_ kinds: [FindingKind], _ modes: CheckMode?...) {
            groups.append((modes.contains(.off) ? .off : modes.contains(.watch) ? .watch : .on, kinds))
        }
        add(decision.findingKinds, authentication.isEnabled ? .on : .off)
        add(model.findingKinds, model.mode)
        add(files.findingKinds, files.checks.mode)
        add(relays.findingKinds, relays.mode)
        add(learning.findingKinds, learning.mode)
        add(learning.historyFindingKinds, learning.historyModeInForce)
        add(rspamd.findingKinds, rspamd.mode)
        add(viruses.findingKinds, viruses.scanning.mode)
        for list in lists.dns { add(list.findingKinds, lists.mode, list.mode) }
        for list in lists.local { add([list.findingKind], lists.mode, list.mode) }
        let ruleModes = self.ruleModes
        for kind in rules.findingKinds {
            add(
                [kind], ruleModes[kind.name],
                kind.name.hasPrefix("impersonation.") ? rules.impersonationMode : rules.mode)
        }
        return groups
    }
}

extension Routes {
    package static let rules = Get<RuleListing>("filter/rules", role: .view, "List the filter's rules.")
    package static let ruleOutcomes = Get<RuleOutcomes>(
        "filter/outcomes", role: .view, "Count the matches of each rule on all members.")
}
