import AdminClient
import AdminProtocol

/// Sends an order for each subject on the command line, and continues after a failure.
struct Several {
    /// The result for one subject.
    struct Row: Encodable {
        var subject: String
        var order: OrderAnswer?
        /// The error message, if it failed.
        var problem: String?
    }

    private struct Answer: Encodable {
        var schema = AdminAPI.schema
        var orders: [Row]
    }

    /// The sentence to print, the node's answer and the outcome for one subject.
    typealias Sent = (sentence: String, answer: OrderAnswer, outcome: Outcome)

    /// With a single subject, the output is one order instead of a list, and a failure is thrown.
    static func order(
        _ subjects: [String], _ form: OutputOptions, on screen: Screen, _ give: (String) throws -> Sent
    ) throws -> Outcome {
        if subjects.count == 1 {
            let sent = try give(subjects[0])
            try OrderPage.tell(sent.sentence, sent.answer, form, on: screen)
            return sent.outcome
        }
        var rows: [Row] = []
        var page: [String] = []
        var outcomes: [Outcome] = []
        for subject in subjects {
            let name = Table.harmless(subject)
            do {
                let sent = try give(subject)
                rows.append(Row(subject: name, order: sent.answer))
                page += OrderPage.lines(sent.sentence, sent.answer)
                outcomes.append(sent.outcome)
            } catch {
                let complaint = Complaint(any: error)
                screen.warn("chappe: \(name): \(complaint.message)")
                rows.append(Row(subject: name, problem: complaint.message))
                outcomes.append(complaint.outcome)
                // Each remaining subject would run into the same timeout.
                if complaint.outcome == .unreachable { break }
            }
        }
        for subject in subjects.dropFirst(rows.count) {
            let name = Table.harmless(subject)
            screen.warn("chappe: \(name): not tried")
            rows.append(Row(subject: name, problem: "not tried"))
        }
        try screen.answer(
            form, Answer(orders: rows), rows: rows,
            brief: rows.compactMap { $0.order.map { "\($0.number)" } },
            page: page)
        return outcome(of: outcomes, isWhole: rows.allSatisfy { $0.problem == nil })
    }

    private static func outcome(of outcomes: [Outcome], isWhole: Bool) -> Outcome {
        if outcomes.allSatisfy({ $0 == .ok }), isWhole { return .ok }
        if let first = outcomes.first, first != .ok, outcomes.allSatisfy({ $0 == first }) { return first }
        return .partial
    }
}

extension Complaint {
    /// Converts any error that a command throws.
    init(any error: any Error) {
        switch error {
        case let failure as AdminClient.Failure: self.init(failure)
        case let complaint as Complaint: self = complaint
        default: self.init("\(error)")
        }
    }
}
