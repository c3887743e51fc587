extension FilterDraft {
    static let numberReason = "its value is not one number from -1000 to 1000"

    func score(_ symbol: String, _ text: String?, _ origin: Origin) {
        guard let points = text?.points else { return leave(origin, Self.numberReason) }
        if let old = scores.updateValue((points, origin), forKey: symbol) {
            leave(old.origin, "it is overridden at \(origin.place)")
        }
    }

    /// Turns the weights that no list has used into those of findings.
    func weigh(_ symbols: [String: String]) {
        for (symbol, score) in scores.sorted(by: { $0.key < $1.key }) {
            guard let finding = symbols[symbol] else {
                let reason = "the import knows no finding for this symbol; see `chappe rules ls`"
                leave(score.origin, symbol.hasPrefix("BAYES_") ? Self.bayesReason : reason)
                continue
            }
            var note = scale == 1 ? "" : "; scaled by \(scale)"
            if let list = KnownSymbols.listsOff.first(where: { finding.hasPrefix("list.\($0).") }),
                values[["lists", "dns", list]]?.text != "on"
            {
                note += "; it counts only with `filter.lists.dns.\(list): on`"
            }
            set(
                ["findings", finding], text(ofPoints: score.points), score.origin,
                note.isEmpty ? .taken : .changed, note)
        }
    }

    /// `points` count only for a list that is not shipped. Returns whether they were used.
    @discardableResult
    func dnsList(_ site: String, hasDomains: Bool, hasCodes: Bool, points: Double?, _ origin: Origin) -> Bool
    {
        guard let zone = site.domainName else {
            leave(origin, "the zone of the DNS list is not a domain name")
            return false
        }
        if let name = PostfixImport.shippedLists[zone] {
            set(
                ["lists", "dns", name], "on", origin, .changed,
                "; \(zone) counts with Chappe's answers and weights")
            return false
        }
        if let cause = PostfixImport.obstacle(toZone: zone, allows: (points ?? 0) < 0, hasCodes: hasCodes) {
            leave(origin, cause)
            return false
        }
        guard let points, points > 0 else {
            leave(origin, "\(zone) has no weight above 0; add it to `filter.lists.dns` with a weight")
            return false
        }
        let (name, weight) = (zone.freeName(in: &listNames), text(ofPoints: min(points, 100)))
        for (key, text) in ["zone": zone, "type": hasDomains ? "domains" : "hosts", "weight": weight] {
            values[["lists", "dns", name, key]] = (text, nil)
        }
        report(
            origin, .changed,
            "\(zone) became the list `\(name)`, which adds \(weight) points and does not refuse by itself")
        return true
    }

    /// The same for a list that has the weight of a symbol.
    func dnsList(
        _ site: String, hasDomains: Bool, hasCodes: Bool, symbol: String, standard: Double?, _ origin: Origin
    ) {
        let points = scores[symbol]?.points ?? standard
        guard points != 0 else { return leave(origin, "its weight is 0") }
        if dnsList(site, hasDomains: hasDomains, hasCodes: hasCodes, points: points, origin),
            let score = scores.removeValue(forKey: symbol)
        {
            report(
                score.origin, scale == 1 && score.points <= 100 ? .taken : .changed,
                "became the weight of its DNS list")
        }
    }

    /// A list that another setting turns on stays on.
    func turnOff(_ lists: [String], _ origin: Origin) {
        let lists = lists.filter { values[["lists", "dns", $0]]?.text != "on" }
        for list in lists { values[["lists", "dns", list]] = ("off", nil) }
        guard !lists.isEmpty else { return leave(origin, "another setting uses the same DNS lists") }
        report(origin, .changed, "turned off in `filter.lists.dns`: \(lists.shown)")
    }
}
