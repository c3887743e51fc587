extension KumoImport {
    mutating func add(_ rule: TOMLValue, of block: Block, for provider: String) throws(ImportError) {
        let patterns = rule["regex"]?.oneOrMany ?? []
        let label = "\(block.label).automation"
        if patterns.isEmpty { draft.report(rule.place, label, .notTaken, "the rule has no `regex`") }
        let reaction = Result { () throws(Obstacle) in try Self.reaction(of: rule) }
        for pattern in patterns {
            let setting = "\(label) \((pattern.text ?? "").shown)"
            switch reaction {
            case .success(let reaction):
                try draft.addRule(
                    pattern.text ?? "", reaction, for: provider, at: pattern.place, setting: setting)
            case .failure(let obstacle): draft.report(pattern.place, setting, .notTaken, obstacle.description)
            }
        }
    }

    private static func reaction(of rule: TOMLValue) throws(Obstacle) -> PaceDraft.Reaction {
        guard let seconds = rule["duration"]?.text.flatMap(PaceLimit.seconds) else {
            throw Obstacle("its `duration` is not a time such as `90m` or `2 hours`")
        }
        var reaction = PaceDraft.Reaction(seconds: seconds)
        for action in rule["action"]?.oneOrMany ?? [] {
            do throws(Obstacle) {
                if action.text == "Suspend" {
                    reaction.pauses = true
                } else {
                    reaction.limits.append(try limit(setBy: action))
                }
            } catch {
                reaction.differences.append(error.description)
            }
        }
        guard reaction.pauses || reaction.limits.contains(where: { $0.count != nil }) else {
            throw Obstacle(reaction.differences.first ?? "the rule has no action that limits mail")
        }
        if let trigger = rule["trigger"], trigger.text != "Immediate" {
            reaction.threshold = try threshold(of: trigger)
        }
        for (key, value) in rule.entries
        where !["regex", "action", "duration", "trigger"].contains(key) && value.kind != .flag(false) {
            reaction.differences.append("\(key.shown) is left out")
        }
        return reaction
    }

    /// A rule whose threshold is not understood is left out: it would begin far earlier than in KumoMTA.
    private static func threshold(of trigger: TOMLValue) throws(Obstacle) -> String {
        guard let value = trigger["Threshold"],
            let rate = try? limit("max_message_rate", value, setting: "trigger"),
            rate.count != nil
        else { throw Obstacle("its `trigger` is not a threshold such as 5/hr, with a period of 1s to 31d") }
        return rate.text
    }

    private static func limit(setBy action: TOMLValue) throws(Obstacle) -> PaceLimit {
        guard let name = action["SetConfig"]?["name"]?.text, let value = action["SetConfig"]?["value"] else {
            let name = action.text ?? action.entries.first?.key ?? ""
            throw Obstacle(
                "Chappe has no action like \(name.shown): a rule pauses or slows one source address at one provider"
            )
        }
        do { return try limit(name, value, setting: name) } catch {
            throw Obstacle("a rule cannot set \(name.shown): \(error)")
        }
    }
}
