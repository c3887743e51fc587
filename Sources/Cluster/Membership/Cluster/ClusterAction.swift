package import MailValues
package import ReplicatedFacts

/// What the cluster protocol asks of a node, or reports to it.
///
/// `Detector`, `Gossip` and `ClusterMachine` append to one list. The node performs the actions in order.
package enum ClusterAction: Sendable, Equatable {
    case send(Frame.Body, to: NodeID)
    /// Send one frame to each of these members. It is encoded only once.
    case broadcast(Frame.Body, to: [NodeID])
    /// Sync the incarnation to disk before any later action.
    case persist(incarnation: UInt64)

    // MARK: This node

    /// The node has its incarnation. If `storeIsOld`, its data was restored and it must not deliver.
    case started(incarnation: UInt64, storeIsOld: Bool)
    /// A restore was detected after the start: the data is older than incarnation `seen` left it.
    case storeIsOld(seen: UInt64)
    /// A clone of this node had replaced it in the cluster, and has stopped. The node has a new incarnation.
    case overtaken(seen: UInt64)
    /// Another process with this node's key started first. This one must exit.
    case stopCloned
    /// Another process with this node's key started later.
    case cloneSeen
    /// Two members refuse this node's key, or one has sent the eviction order. The node must not deliver.
    case evicted

    // MARK: Other members

    case changed(NodeID, from: MemberState, to: MemberState)
    /// A member reports a new address.
    case moved(NodeID, to: LinkContact)
    /// A second process with the key of a running member tries to start. Repeated while it tries.
    case cloneAsks(NodeID, at: LinkContact?)
    /// Facts were added, changed or removed.
    case facts([FactChange])
    /// A member sent new orders or admissions with valid signatures.
    case statements([Statement], bearer: NodeID)
    /// The catch-up with this number and all earlier ones are over. Their orders came in earlier actions.
    case caughtUp(number: Int)

    // MARK: Invalid input

    case refused(FrameRefusal, from: NodeID)
    case factRefused(FactRefusal, bearer: NodeID)
    case statementRefused(bearer: NodeID)
}
