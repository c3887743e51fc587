import AdminProtocol

/// Prints the results of the relay attempts.
enum SelftestPage {
    private struct Document: Encodable {
        var schema = AdminAPI.schema
        var tried: Int
        var accepted: Int
        var results: [RelayAttack.Result]
    }

    /// - Parameter isLocal: the node saw a loopback address as the client.
    static func tell(
        _ results: [RelayAttack.Result], isLocal: Bool, _ form: OutputOptions, on screen: Screen
    ) throws {
        let attempts = results.filter { !$0.isControl }
        let accepted = attempts.filter { $0.verdict == .accepted }.count
        try screen.answer(
            form, Document(tried: attempts.count, accepted: accepted, results: results), rows: results,
            brief: attempts.filter { $0.verdict == .accepted }.map { Table.harmless($0.name) },
            page: form.lines(table(results)) + verdict(results, isLocal: isLocal))
    }

    static func outcome(_ results: [RelayAttack.Result]) -> Outcome {
        let attempts = results.filter { !$0.isControl }
        if attempts.contains(where: { $0.verdict == .accepted }) { return .refused }
        let isSure =
            attempts.allSatisfy { $0.verdict == .refused }
            && results.allSatisfy { !$0.isControl || $0.verdict == .accepted }
        return isSure ? .ok : .partial
    }

    static func table(_ results: [RelayAttack.Result]) -> Table {
        var table = Table([("TRICK", .left), ("RESULT", .left), ("RECIPIENT", .left), ("REPLY", .left)])
        for result in results {
            let word = result.isControl || result.verdict != .accepted ? result.verdict.rawValue : "ACCEPTED"
            table.add([result.name, word, result.recipient, result.reply])
        }
        return table
    }

    static func verdict(_ results: [RelayAttack.Result], isLocal: Bool) -> [String] {
        let attempts = results.filter { !$0.isControl }
        let accepted = attempts.filter { $0.verdict == .accepted }.count
        let unsure = attempts.filter { $0.verdict != .accepted && $0.verdict != .refused }.count
        var lines = [
            "\(Wording.count(attempts.count, "trick")) tried, \(accepted) accepted, \(unsure) inconclusive"
        ]
        if accepted > 0, isLocal {
            lines.append(
                """
                The test ran from loopback, which `relay.networks` usually trusts, so this does not prove an open \
                relay. Run it from a machine outside `relay.networks`, or use --as.
                """)
        } else if accepted > 0 {
            lines.append("THIS IS AN OPEN RELAY: untrusted clients can send mail through it.")
        }
        if attempts.contains(where: { $0.verdict == .turnedAway }) {
            lines.append(
                """
                The node has blocked this address. Run `chappe host release ADDRESS` there, or use another \
                address.
                """
            )
        }
        if results.contains(where: { $0.isControl && $0.verdict != .accepted }) {
            lines.append("The node refused even its own recipient, so these refusals prove little.")
        }
        return lines
    }
}
