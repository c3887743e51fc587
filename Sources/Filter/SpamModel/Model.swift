package import FilterValues

/// A linear classifier over `MessageFeatures`, with the table of thresholds that was measured for it.
package struct Model: Sendable, Equatable {
    package static let findingKind = FindingKind(
        "model.content", weight: 10,
        summary: "How much the message resembles spam; negative if it resembles good mail")
    static let evidenceWordsMost = 5
    /// For a named sender, this share of the points above the start counts. ops/model/training.py has the same values.
    static let namedSender = (start: 2.0, share: 0.35)

    let bias: Double
    /// For each `FeatureGroup`, the value of one step of its weights.
    let units: [Double]
    /// From the classifier's sum to points.
    let points: Curve
    /// The same for text that is not in English. It stays below the default threshold for tagging.
    let pointsOtherLanguage: Curve
    /// From the false positive rate to the total score.
    let thresholds: Curve
    let weights: WeightTable

    /// The total score of model and rules that this share of good mail reaches. Nil outside the table.
    package func threshold(falsePositiveRate rate: Double) -> Double? {
        thresholds.domain.contains(rate) ? thresholds[rate] : nil
    }

    /// - Parameter isSenderNamed: the message comes from the domain of the organisation that it names as its sender.
    package func finding(
        for features: MessageFeatures, circumstances: Circumstances = [], isSenderNamed: Bool = false
    ) -> Finding {
        weights.prefetchBuckets(of: features.keys)
        let sums = zip(features.keys, units).map { keys, unit in
            // The 3 keeps a group of one or two features from deciding alone.
            unit * Double(weights.sum(keys)) / Double(keys.count + 3).squareRoot()
        }
        let sum = sums.reduce(bias, +)
        var (weight, note) = (points[sum], "")
        let excess = weight - pointsOtherLanguage[sum]
        if isSenderNamed, weight > Self.namedSender.start {
            // Real invoices and login links read like their forgeries, but a forgery comes from another domain.
            weight = Self.namedSender.start + (weight - Self.namedSender.start) * Self.namedSender.share
            note = "; points are reduced because the sender writes from the domain of its name"
        } else if excess > 0.001, features.isOtherLanguage {
            weight -= excess
            note = "; points are limited because the text is not in English"
        } else if excess > 0.001, circumstances.contains(.ownClient) {
            // Our own people send invoices and offers. Stolen accounts send spam, so a part remains.
            weight -= excess * 0.7
            note = "; points are reduced because the sender is our own client"
        }
        var text = evidence(features, sums: sums, weight: weight)
        text += note
        return Finding(Self.findingKind.name, weight: weight, evidence: text)
    }

    private func evidence(_ features: MessageFeatures, sums: [Double], weight: Double) -> String {
        let sign = weight > 0 ? 1 : -1
        var text =
            weight > 2.5 ? "resembles spam" : weight > 0 ? "slightly resembles spam" : "resembles good mail"
        text.reserveCapacity(220)
        let strongest = FeatureGroup.allCases.max {
            (sums[$0.rawValue] - sums[$1.rawValue]) * Double(sign) < 0
        }
        switch strongest {
        case .words, .pairs, nil: text += ", mainly in its text"
        case .subject: text += ", mainly in its subject"
        case .sender: text += ", mainly in the sender's name"
        case .shape: text += ", mainly in its addresses, links and structure"
        case .header: text += ", mainly in its header and sending host"
        }
        for (index, word) in strongestWords(features, sign: sign).enumerated() {
            text += index == 0 ? "; strongest words: " : ", "
            text += word
        }
        return text
    }

    /// Short words and words with digits are left out, because they tell the reader little.
    private func strongestWords(_ features: MessageFeatures, sign: Int) -> [String] {
        typealias Candidate = (strength: Int, word: Words.Word, isInSubject: Bool)
        return withUnsafeTemporaryAllocation(of: Candidate.self, capacity: Self.evidenceWordsMost + 1) {
            best in
            var (count, weakest) = (0, 0)
            func consider(_ words: Words, isSubject: Bool) {
                for word in words.all {
                    let strength = weights[word.hash.key(in: .words)] * sign
                    guard strength > weakest, word.range.count > 3, !words.hasDigit(word),
                        !(0..<count).contains(where: { best[$0].word.hash.value == word.hash.value })
                    else { continue }
                    var place = count
                    while place > 0, best[place - 1].strength < strength {
                        best[place] = best[place - 1]
                        place -= 1
                    }
                    best[place] = (strength, word, isSubject)
                    if count < Self.evidenceWordsMost { count += 1 }
                    if count == Self.evidenceWordsMost { weakest = best[count - 1].strength }
                }
            }
            consider(features.subject, isSubject: true)
            consider(features.body, isSubject: false)
            return best[..<count].map {
                String(decoding: ($0.isInSubject ? features.subject : features.body)[$0.word], as: UTF8.self)
            }
        }
    }
}
