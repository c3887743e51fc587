import MailValues

/// Decides when this node stops using its old link key: after all members have stored the new one.
struct KeyRotation: Sendable {
    enum Event: Sendable {
        /// The new key is stored, and the node listens with both.
        case began(serial: UInt64)
        /// A member reports the newest key of this node that it has stored.
        case confirmed(serial: UInt64, by: NodeID)
        case evicted(NodeID)
        case memberLeft
        case retired
        case retireFailed
    }

    enum Action: Sendable, Equatable {
        /// Send the members this node's valid keys.
        case announce
        /// Delete the old key and close its ports, then report `retired` or `retireFailed`.
        case retireOldKey
    }

    private enum State { case idle, waiting, retiring }

    private var state: State
    private var serial: UInt64
    private var confirmed: [NodeID: UInt64] = [:]

    init(serial: UInt64, isInProgress: Bool) {
        self.serial = serial
        state = isInProgress ? .waiting : .idle
    }

    var isInProgress: Bool { state != .idle }
    /// Members refuse older keys, so this rises only after the old key is out of use.
    var oldestSerial: UInt64 { isInProgress ? serial - 1 : serial }

    func unconfirmed(among others: Set<NodeID>) -> Set<NodeID> {
        others.filter { confirmed[$0, default: 0] < serial }
    }

    /// - Parameter others: The other members that have not left. One that joins again gets the newest key then.
    mutating func handle(_ event: Event, others: Set<NodeID>) -> [Action] {
        switch event {
        case .began(let new):
            (state, serial) = (.waiting, new)
            return [.announce] + retireIfConfirmed(by: others)
        case .confirmed(let serial, let node):
            confirmed[node] = serial
            return retireIfConfirmed(by: others)
        case .evicted(let node):
            confirmed[node] = nil
            return retireIfConfirmed(by: others)
        case .memberLeft: return retireIfConfirmed(by: others)
        case .retired:
            state = .idle
            return [.announce]
        case .retireFailed:
            state = .waiting
            return []
        }
    }

    private mutating func retireIfConfirmed(by others: Set<NodeID>) -> [Action] {
        guard state == .waiting, unconfirmed(among: others).isEmpty else { return [] }
        state = .retiring
        return [.retireOldKey]
    }
}
