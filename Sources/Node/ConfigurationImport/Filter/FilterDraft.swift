import MailValues

/// The section `filter`, while the settings of another spam filter are read.
final class FilterDraft {
    /// A setting of the input.
    struct Origin {
        var place: Place
        var name: String

        init(_ place: Place, _ name: String) { (self.place, self.name) = (place, name.printable(limit: 200)) }
    }

    static let bayesReason =
        "Bayes settings and databases do not fit Chappe's model; teach it your mail folders with `chappe learn spam DIR` and `chappe learn ham DIR`"
    static let ruleReason = "own rules are not converted; write it as a rule in `filter.rules.folder`"
    static let unknownReason = "the import has no counterpart for it in Chappe"

    let product: String
    /// Our points for one point of the other filter.
    let scale: Double
    var steps: [String] = []
    var entries: [Entry] = []
    var forwarders: [(network: String, item: Int)] = []
    /// Weights by symbol, in the other filter's points, until a list or a finding uses them.
    var scores: [String: (points: Double, origin: Origin)] = [:]
    var listNames = Set(PostfixImport.shippedLists.values).union(["ebl"])
    /// By their path below `filter`.
    var values: [[String]: (text: String, item: Int?)] = [:]
    private(set) var items: [ImportItem] = []

    init(_ product: String, scale: Double = 1) { (self.product, self.scale) = (product, scale) }

    var isFull: Bool { items.count > ImportLimits.filterSettings }

    /// Returns the index of the item.
    @discardableResult
    func report(_ origin: Origin, _ state: ImportItem.State, _ reason: String) -> Int {
        if !isFull { items.append(ImportItem(origin.place, origin.name, state, reason)) }
        return items.count - 1
    }

    func leave(_ origin: Origin, _ reason: String) { report(origin, .notTaken, reason) }

    func withdraw(_ item: Int, for origin: Origin) {
        (items[item].state, items[item].reason) = (.notTaken, "it is overridden at \(origin.place)")
    }

    func set(
        _ path: [String], _ text: String, _ origin: Origin, _ state: ImportItem.State, _ note: String = ""
    ) {
        if let old = values[path], old.text != text, let item = old.item { withdraw(item, for: origin) }
        let reason = "became `filter.\(path.joined(separator: ".")): \(text)`\(note)"
        values[path] = (text, report(origin, state, reason))
    }

    /// The other filter's points on our scale, with at most two decimals.
    func text(ofPoints points: Double) -> String {
        let hundredths = Int((points * scale * 100).rounded())
        return hundredths % 100 == 0 ? "\(hundredths / 100)" : "\(Double(hundredths) / 100)"
    }

    /// Nil points turn the action off.
    func threshold(
        _ action: String, _ points: Double?, for recipient: String? = nil, _ origin: Origin, note: String = ""
    ) {
        var note = note + (scale == 1 || points == nil ? "" : "; scaled by \(scale)")
        if points != nil, action == "reject" || action == "discard" {
            note += "; it means quarantine until `filter.reject-by-score` applies"
        }
        if let points, points * scale < 5, action != "greylist" {
            steps.append(
                "A threshold is below 5 points, so it will hit more than 0.2% of good mail. Check it.")
        }
        let path = ["thresholds"] + (recipient.map { ["recipients", $0] } ?? ["incoming"]) + [action]
        set(path, points.map(text(ofPoints:)) ?? "off", origin, note.isEmpty ? .taken : .changed, note)
    }

    func exempt(_ recipient: String, _ origin: Origin) {
        let item = report(
            origin, .changed,
            "all thresholds are off for \(recipient); hard reasons such as a virus still apply")
        for action in ["greylist", "tag", "quarantine", "reject", "discard"] {
            let path = ["thresholds", "recipients", recipient, action]
            if let old = values[path], old.text != "off", let item = old.item { withdraw(item, for: origin) }
            values[path] = ("off", item)
        }
    }

    /// `defaults` are the other filter's thresholds. They apply where the input sets none.
    func result(
        symbols: [String: String], defaults: [String: Double] = [:]
    ) throws(ImportError) -> ImportResult {
        weigh(symbols)
        if isFull, let last = items.last {
            throw ImportError(
                last.place,
                "the input has more than \(ImportLimits.filterSettings) settings and list entries; put long lists into `filter.lists.local`"
            )
        }
        if !defaults.isEmpty || values.keys.contains(where: { $0[0] == "thresholds" }) {
            var kept: [String] = []
            for action in ["tag", "quarantine", "reject"]
            where values[["thresholds", "incoming", action]] == nil {
                let text = defaults[action].map(text(ofPoints:)) ?? "off"
                values[["thresholds", "incoming", action]] = (text, nil)
                kept.append("`\(action): \(text)`")
            }
            if !kept.isEmpty {
                let source =
                    defaults.isEmpty
                    ? "No imported rule sets these thresholds"
                    : "These thresholds are the defaults of \(product)"
                steps.append("\(source): \(kept.joined(separator: ", ")). Check them.")
            }
        } else {
            steps.append(
                "No threshold was taken over, so Chappe's defaults apply: they tag, quarantine and reject.")
        }
        steps.append(
            "Merge this section into chappe.yaml. Chappe has other rules than \(product), so scores differ: try `mode: watch` first."
        )
        let networks = forwarders.map(\.network).withoutRepeats
        let section =
            [YAMLEntry("mode", "on")] + Self.tree(values.map { ($0.key[...], $0.value.text) })
            + (networks.isEmpty ? [] : [YAMLEntry("forwarders", list: networks)])
        let commands = commands()
        return ImportResult(
            title: "Imported from \(product).", settings: [YAMLEntry("filter", section)], items: items,
            steps: steps,
            commands: commands)
    }

    private static func tree(_ values: [(path: ArraySlice<String>, text: String)]) -> [YAMLEntry] {
        Dictionary(grouping: values) { $0.path.first ?? "" }.sorted { $0.key < $1.key }.map { key, group in
            let inner = group.filter { $0.path.count > 1 }.map { ($0.path.dropFirst(), $0.text) }
            return inner.isEmpty ? YAMLEntry(key, group[0].text) : YAMLEntry(key, tree(inner))
        }
    }
}

extension String {
    /// A decimal number that the configuration accepts as points.
    var points: Double? {
        guard utf8.allSatisfy({ $0.isDigit || $0.isOne(of: "+-.") }), let points = Double(self) else {
            return nil
        }
        return abs(points) <= 1000 ? points : nil
    }

    var flag: Bool? {
        [
            "true": true, "yes": true, "on": true, "1": true, "false": false, "no": false, "off": false,
            "0": false,
        ][lowercased()]
    }

    var blankSeparated: [String] { octets.split(whereSeparator: \.isBlank).map(\.text) }
}
