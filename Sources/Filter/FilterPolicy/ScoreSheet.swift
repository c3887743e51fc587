package import FilterValues

/// The findings of one message, strongest first, and their sum.
package struct ScoreSheet: Sendable, Equatable {
    package struct Line: Sendable, Equatable {
        package enum State: Sendable, Equatable {
            case counted, watched
            case silenced(by: Circumstances)
            case sameCause(as: String)
        }

        package let finding: Finding
        package internal(set) var state: State

        /// What the finding adds to the score.
        package var points: Double { state == .counted ? finding.weight : 0 }

        /// A hard reason also applies if a stronger finding has the same cause.
        package var hardReason: Finding.HardReason? {
            switch state {
            case .counted, .sameCause: finding.hardReason
            case .watched, .silenced: nil
            }
        }

        /// Why the finding adds nothing; nil if it counts.
        package var whyNotCounted: String? {
            switch state {
            case .counted: nil
            case .watched: "watch"
            case .sameCause(let name): "same cause as \(name)"
            case .silenced(let by):
                Circumstances.names.filter { by.contains($0.value) }.map(\.name).joined(separator: ", ")
            }
        }

        fileprivate var record: String {
            let evidence = ScoreSheet.cut(finding.evidence)
            var text = ""
            text.reserveCapacity(evidence.utf8.count + 96)
            text += finding.name
            text += " \(Points.text(points)): "
            if let why = whyNotCounted { text += "[\(Points.text(finding.weight)) not counted: \(why)] " }
            text += evidence
            return text
        }
    }

    /// Findings listed in `record`. The others are summed in one more entry.
    package static let recordedMost = 48
    package static let evidenceOctetsLongest = 300

    package let lines: [Line]
    package let score: Double

    init(lines: [Line]) {
        self.lines = lines
        score = Points.rounded(lines.reduce(0) { $0 + $1.points })
    }

    /// One entry per finding for the event log: `name points: evidence`. The points add up to the score.
    package var record: [String] {
        let ordered =
            lines.indices.filter { lines[$0].state == .counted }
            + lines.indices.filter { lines[$0].state != .counted }
        var entries = ordered.prefix(Self.recordedMost).map { lines[$0].record }
        let rest = ordered.dropFirst(Self.recordedMost)
        if !rest.isEmpty {
            let sum = rest.reduce(0) { $0 + lines[$1].points }
            entries.append("others \(Points.text(sum)): \(rest.count) more findings")
        }
        return entries
    }

    /// Limits a text that may quote the sender.
    package static func cut(_ text: String) -> String {
        guard text.utf8.count > evidenceOctetsLongest else { return text }
        return String(decoding: text.utf8.prefix(evidenceOctetsLongest), as: UTF8.self)
    }
}
