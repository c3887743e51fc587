import AdminClient
import AdminProtocol
import MailValues

extension MemberList {
    /// Minimum length of an id prefix.
    private static var idDigitsLeast: Int { 4 }

    /// Finds a member by name or id prefix.
    func member(_ text: String) throws -> MemberRow {
        let wanted = text.lowercased()
        if let row = members.first(where: { $0.name.lowercased() == wanted }) { return row }
        let rows =
            wanted.utf8.count < Self.idDigitsLeast ? [] : members.filter { $0.node.hasPrefix(wanted) }
        guard rows.count < 2 else {
            throw Complaint(
                "several members' ids begin with \(Table.harmless(text)): give more digits", .usage)
        }
        guard let row = rows.first else {
            let names = members.map(\.name).joined(separator: ", ")
            throw Complaint(Table.harmless("no member is called \(text): there are \(names)"), .usage)
        }
        return row
    }
}

extension MemberRow {
    var id: NodeID { get throws { try NodeID(sent: node) } }

    var isUp: Bool { letters.hasPrefix("U") }

    /// The member's state in words, for the NOTE column.
    var note: String {
        var words: [String] = []
        switch state {
        case .joining: words.append(isSelf ? "starting" : "no contact since this node started")
        case .draining: words.append("draining: accepts no new mail")
        case .leaving: words.append("hands its queue over, then leaves")
        case .suspect: words.append("has not answered for some seconds")
        case .parked: words.append("stopped, expected back soon")
        case .sick: words.append("its store is failing")
        case .quarantined: words.append("wrong key, a restored store, or evicted")
        case .dead: words.append("does not answer")
        case .left: words.append("has left")
        case .alive: break
        }
        if isWitness == true {
            words.append("witness")
        } else if let load, !load.isReady, state == .alive {
            words.append("accepts no mail")
        }
        if state == .alive, silentSince != nil { words.append("not connected") }
        if let detourThrough { words.append("detour through \(detourThrough)") }
        if load?.isDiskFull == true { words.append("its disk is full") }
        if isSelf { words.append("this node") }
        return words.joined(separator: "; ")
    }
}

/// The members as a table.
enum MembersPage {
    static func table(_ list: MemberList, wide: Bool) -> Table {
        var table = Table(
            [
                ("ST", .left), ("NODE", .left), ("ADDR", .left), ("VER", .left), ("CFG", .left),
                ("QUEUE", .right), ("IN/MIN", .right),
            ]
                + (wide
                    ? [("SIZE", .right), ("FREE", .right), ("STARTS", .right), ("ID", .left)] : [])
                + [("NOTE", .left)])
        for row in list.members {
            let load = row.load
            var cells = [
                row.letters, row.name, row.address ?? "-", load?.version ?? "-",
                row.isWitness == true ? "-" : load.map { brief($0.configuration) } ?? "-",
                load.map { Wording.count($0.queuedMessages) } ?? "-",
                load.map { Wording.count($0.acceptedPerMinute) } ?? "-",
            ]
            if wide {
                cells += [
                    load.map { Wording.octets($0.queuedOctets) } ?? "-",
                    load.map { Wording.octets($0.freeOctets) } ?? "-", "\(row.incarnation)", row.node,
                ]
            }
            // A member that is down gets the list when it returns.
            let isBehind = row.isUp && load.map { $0.set < list.set } ?? false
            let notes = [row.note, isBehind ? "has an older list of members" : ""].filter { !$0.isEmpty }
            table.add(cells + [notes.joined(separator: "; ")])
        }
        return table
    }

    /// Shortens a digest. People only compare it with others.
    static func brief(_ digest: String) -> String { String(digest.prefix(6)) }
}

extension NodeID {
    /// Reads an id or a key from the node's answer.
    init(sent hex: String, as name: String? = nil) throws {
        guard let id = NodeID(hex: hex) else {
            throw Complaint("the node sent an invalid \(name ?? "member id: \(Table.harmless(hex))")")
        }
        self = id
    }
}
