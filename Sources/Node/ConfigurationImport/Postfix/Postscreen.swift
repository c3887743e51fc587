import MailValues

/// Whom `postscreen_access_list` refuses before the restriction lists apply; see postconf(5).
struct Postscreen {
    static let parameter = "postscreen_access_list"

    /// The clients of `mynetworks` that no entry refuses.
    private(set) var networks: Networks
    private(set) var admitsStrangers = true
    /// False if a table can refuse clients that the import cannot name.
    private(set) var isExact = true
    private var undecided: Networks
    private let trusted: Networks

    /// Nil if postscreen only logs the clients that its list refuses.
    init?(_ source: PostfixImport, clients: Networks) {
        let parameters = source.parameters
        guard ["drop", "enforce"].contains(parameters["postscreen_denylist_action"].lowercased()) else {
            return nil
        }
        (networks, undecided, trusted) = (clients, clients, source.trustedNetworks().networks)
        for word in parameters.words(Self.parameter) {
            let command = word.lowercased()
            if !word.contains(":") {
                decide(undecided, by: [command])
                if command == "reject" { admitsStrangers = false }
                if command != "permit_mynetworks" { break }
            } else if let table = try? source.table(word, at: parameters.place(of: Self.parameter)) {
                apply(table)
            } else if !undecided.isEmpty {
                isExact = false
            }
        }
    }

    private mutating func apply(_ table: PostfixTable) {
        var unmatched = undecided
        for (index, entry) in table.entries.enumerated() {
            let commands = entry.value.lowercased().words()
            if entry.matchesEverything, commands.contains("reject") { admitsStrangers = false }
            // Unlike smtpd, postscreen looks up only the whole address in an indexed table.
            guard !unmatched.isEmpty, table.kind != .indexed || IPAddress(entry.key)?.description == entry.key
            else { continue }
            let network = Network(postfix: entry.key)
            guard index < ImportLimits.networks, network != nil || table.kind == .constant else {
                isExact = false
                return
            }
            let matched = network.map { unmatched.part(in: $0) } ?? unmatched
            unmatched = unmatched.without(matched)
            decide(matched, by: commands)
        }
    }

    /// After `dunno` or an unknown command, the clients stay undecided.
    private mutating func decide(_ clients: Networks, by commands: [String]) {
        var rest = clients
        if commands.first == "permit_mynetworks" {
            undecided = undecided.without(rest.part(in: trusted))
            rest = rest.without(trusted)
        }
        let command = commands.first { $0 != "permit_mynetworks" }
        if command == "permit" || command == "reject" { undecided = undecided.without(rest) }
        if command == "reject" { networks = networks.without(rest) }
    }
}
