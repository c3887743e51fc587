import MailValues

/// A member with one state of its disk. After a restore or a wipe, the member is a different voter.
struct Voter: Sendable, Hashable, Comparable {
    var node: NodeID
    /// When the member began its record, in milliseconds.
    var disk: UInt64

    static func < (left: Self, right: Self) -> Bool { (left.node, left.disk) < (right.node, right.disk) }
}

/// The right to propose tables. It belongs to the voter that won it, or to etcd once that voter has passed it on.
struct Ballot: Sendable, Equatable, Comparable {
    var round: UInt64
    var owner: Voter

    static func < (left: Self, right: Self) -> Bool { (left.round, left.owner) < (right.round, right.owner) }
}

/// Identifies a table, and orders all tables.
struct Stamp: Sendable, Equatable, Comparable {
    var ballot: Ballot
    var number: UInt64 = 0
    /// In milliseconds. It only matters if etcd was restored from a snapshot, and has given a number twice.
    var time: UInt64 = 0

    static func < (left: Self, right: Self) -> Bool {
        (left.ballot, left.number, left.time) < (right.ballot, right.number, right.time)
    }
}

/// All registers of a cluster, and who decides about their next change.
struct RegisterTable: Sendable, Equatable {
    var stamp: Stamp
    /// Whether etcd has the ballot.
    var isInEtcd = false
    var voters: Set<Voter>
    /// While the voters change, the former ones must agree too. Otherwise it is empty.
    var formerVoters: Set<Voter> = []
    var registers: [String: Register] = [:]

    /// Without those that are being added.
    var fullVoters: Set<Voter> { formerVoters.isEmpty ? voters : voters.intersection(formerVoters) }

    /// Whether the next decision needs this voter, because it is one of two and etcd cannot break their tie.
    func needs(_ voter: Voter) -> Bool {
        !isInEtcd && formerVoters.isEmpty && voters.count == 2 && voters.contains(voter)
    }

    subscript(name: String) -> Register { registers[name] ?? Register() }

    mutating func set(_ name: String, to value: [UInt8]) {
        registers[name] = Register(epoch: self[name].epoch + 1, value: value)
    }

    /// Copies the own registers of a voter, unless the table has newer values.
    mutating func adopt(_ own: [String: Register]) {
        registers.merge(own) { $0.epoch < $1.epoch ? $1 : $0 }
    }
}
