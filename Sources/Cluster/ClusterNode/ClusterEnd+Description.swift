extension ClusterEnd: CustomStringConvertible {
    package var description: String {
        switch self {
        case .stopped: "its part in the cluster was stopped"
        case .cloned: "another process runs with this node's key"
        case .evicted: "the members have evicted it"
        case .notStored(let detail): "its start could not be stored: \(detail)"
        }
    }
}

extension Participation.Condition: CustomStringConvertible {
    /// The values of the event field `condition`.
    var description: String {
        switch self {
        case .starting: "starting"
        case .active: "speaking"
        case .storeIsOld: "store is older than what the members saw"
        case .ended(let end): "ended: \(end)"
        case .left: "left"
        }
    }
}
