import AdminProtocol
import ArgumentParser

/// Selects the messages that match all given conditions.
struct FilterOptions: ParsableArguments {
    @Argument(help: "Queue ids or id prefixes. A message must also match all filter options.")
    var ids: [String] = []

    @Option(
        name: .customLong("from"),
        help: .addresses("envelope sender"))
    var sender: String?

    @Option(
        name: .customLong("to"),
        help: .addresses("undelivered recipient"))
    var recipient: String?

    @Option(name: .long, help: "Select by the domain of an undelivered recipient.")
    var domain: String?

    @Option(name: .long, help: "Select messages older than this: 90s, 15m, 4h, 2d. Without a unit: seconds.")
    var olderThan: String?

    @Option(
        name: .long, help: "Select messages younger than this: 90s, 15m, 4h, 2d. Without a unit: seconds.")
    var youngerThan: String?

    @Option(
        name: .long,
        help: """
            Select by state: waiting (due now), active (being delivered), deferred (to be retried later, or scheduled) or \
            held (until released).
            """)
    var state: String?

    @Option(name: .long, help: "Select messages whose last reply from the next hop contains this text.")
    var reply: String?

    @Option(
        name: .long,
        help:
            "Select by the owner of the hold that the next release removes, such as milter-failure or milter:policy."
    )
    var heldBy: String?

    @OptionGroup var owner: TenantOption

    @Option(name: .long, help: "Select by the label of a mailing.")
    var mailing: String?

    @Flag(name: .long, help: "Select all messages.")
    var all = false

    /// An age without a unit means seconds. An operator who meant days would select almost the whole queue.
    func warnOfMissingUnits(on screen: Screen) {
        for (option, text) in [("--older-than", olderThan), ("--younger-than", youngerThan)] {
            guard let text, text.last?.isNumber == true, let span = Span(text), span.seconds > 0 else {
                continue
            }
            screen.warn(
                "chappe: \(option) \(text) is read as \(Wording.count(span.seconds, "second")). "
                    + "Add a unit: s, m, h, d or w")
        }
    }

    /// One filter for each id, or a single filter if no id is given.
    var filters: [QueueFilter] {
        get throws {
            let pairs: [(String, String?)] = [
                ("sender", sender), ("recipient", recipient), ("domain", domain), ("olderThan", olderThan),
                ("youngerThan", youngerThan), ("state", state), ("reply", reply), ("heldBy", heldBy),
                ("tenant", owner.tenant), ("mailing", mailing), ("all", all ? "true" : nil),
            ]
            do throws(AdminProblem) {
                let common = try QueueFilter(
                    pairs: pairs.compactMap { name, value in value.map { (name, $0) } })
                guard !ids.isEmpty else { return [common] }
                guard !all else { throw AdminProblem(.badRequest, "give either ids or --all, not both") }
                var filters: [QueueFilter] = []
                for id in ids {
                    var filter = common
                    filter.id = try QueueFilter(pairs: [("id", id)]).id
                    filters.append(filter)
                }
                return filters
            } catch {
                throw Complaint(error.description, .usage)
            }
        }
    }
}
