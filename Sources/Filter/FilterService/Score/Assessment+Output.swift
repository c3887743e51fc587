import FilterPolicy
import FilterValues

/// The output of `chappe score`.
extension Assessment {
    /// The lines may contain control characters from the message.
    package var page: [String] {
        let sum = ScorePage.lines(
            score: Points.text(verdict.sheet.score), findings: verdict.sheet.record, notChecked: notChecked,
            decision: decision)
        return (sender?.lines ?? []) + sum
    }

    /// One JSON object, whose weights add up to the score. `JSONEncoder` would take about as long as the checks.
    package func json(id: String, took time: Duration) -> [UInt8] {
        var json = JSONText()
        json.add("{\"id\":", id)
        json.add(",\"score\":", verdict.sheet.score)
        json.add(",\"action\":", verdict.action.rawValue)
        json.add(",\"findings\":", verdict.sheet.lines) { json, line in
            json.add("{\"name\":", line.finding.name)
            json.add(",\"weight\":", line.points)
            json.add(",\"cause\":", line.finding.cause)
            json.add(",\"evidence\":", line.finding.evidence)
            if let why = line.whyNotCounted {
                json.add(",\"not_counted\":", why)
                json.add(",\"nominal_weight\":", line.finding.weight)
            }
            json.close()
        }
        if let sender { json.add(",\"authentication\":", sender.lines) { $0.add("", $1) } }
        json.add(",\"not_checked\":", notChecked) { $0.add("", $1) }
        json.add(",\"decision\":", decision) { $0.add("", $1) }
        json.add(
            ",\"ms\":", Double(time.components.seconds) * 1e3 + Double(time.components.attoseconds) / 1e15)
        json.close()
        return json.octets
    }
}

/// Each `add` writes its first argument as it is, and then the value.
private struct JSONText {
    private(set) var octets: [UInt8] = []

    init() { octets.reserveCapacity(2048) }

    mutating func close() { octets.append(0x7D) }

    mutating func add(_ start: String, _ number: Double) {
        octets += start.utf8
        octets += Points.text(number).utf8
    }

    /// Writes ASCII only, so that no message can control the terminal.
    mutating func add(_ start: String, _ text: String) {
        func isPlain(_ unit: UInt16) -> Bool { unit >= 0x20 && unit < 0x7F && unit != 0x22 && unit != 0x5C }
        octets += start.utf8
        octets.append(0x22)
        if text.utf8.allSatisfy({ isPlain(UInt16($0)) }) {
            octets += text.utf8
        } else {
            for unit in text.utf16 {
                switch unit {
                case _ where isPlain(unit): octets.append(UInt8(unit))
                case 0x22, 0x5C: octets += [0x5C, UInt8(unit)]
                default: octets += ("\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()).utf8
                }
            }
        }
        octets.append(0x22)
    }

    mutating func add<Item>(_ start: String, _ items: [Item], each: (inout JSONText, Item) -> Void) {
        octets += start.utf8
        octets.append(0x5B)
        for (index, item) in items.enumerated() {
            if index > 0 { octets.append(0x2C) }
            each(&self, item)
        }
        octets.append(0x5D)
    }
}
