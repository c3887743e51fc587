/// The counts of a node's deliveries. They reach a holder no later than the changes that these deliveries made.
///
/// So if the node is lost, each of its deliveries is either counted or repeated.
package protocol DeliveryCounts: AnyObject, Sendable {
    /// The counts that no holder has confirmed yet, and their number for `confirm`.
    func unconfirmed(octetsMost: Int) async -> (octets: [UInt8], round: Int)
    func confirm(through round: Int)
    /// The octets come from another member, and are untrusted input.
    func adopt(counts: ArraySlice<UInt8>)
}
