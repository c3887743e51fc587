/// What a member asks a voter.
enum VoterRequest: Sendable, Equatable {
    /// Changes nothing. The answer leaves out a table with this stamp, which the caller has.
    case look(having: Stamp?)
    case promise(Ballot)
    case store(RegisterTable)
    /// Enough voters have stored the table with this stamp.
    case decided(Stamp)
}

/// A voter's state after a request.
struct VoterAnswer: Sendable, Equatable {
    var disk: UInt64
    var promised: Ballot?
    var stamp: Stamp?
    var table: RegisterTable?
    var ownRegisters: [String: Register] = [:]
    /// The member is changing the table, so that a rival should wait.
    var isProposing = false
}

/// What a voter has on its disk: the acceptor of Paxos. A change is synced before the answer leaves.
struct VoterRecord: Sendable, Equatable {
    var cluster: String
    var voter: Voter
    /// The last restore of the store that this record has seen.
    var restore: UInt64
    var promised: Ballot?
    var table: RegisterTable?
    /// Registers that only this voter writes, without a decision. Each decision in which it takes part copies them.
    var ownRegisters: [String: Register] = [:]

    mutating func handle(_ request: VoterRequest) -> VoterAnswer {
        var sent: RegisterTable?
        switch request {
        case .look(let stamp):
            if stamp != table?.stamp { sent = table }
        case .promise(let ballot):
            (promised, sent) = (max(ballot, promised ?? ballot), table)
        case .store(let new):
            guard promised.map({ $0 <= new.stamp.ballot }) ?? true, new.isNewer(than: table) else { break }
            (promised, table) = (new.stamp.ballot, new)
        case .decided: break
        }
        return VoterAnswer(
            disk: voter.disk, promised: promised, stamp: table?.stamp, table: sent, ownRegisters: ownRegisters
        )
    }
}

extension RegisterTable {
    func isNewer(than other: RegisterTable?) -> Bool { other.map { $0.stamp < stamp } ?? true }
}
