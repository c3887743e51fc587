package import AdminProtocol

/// A part of a node that has background work, problems for `chappe status`, or admin operations.
package protocol Service: Sendable {
    /// Called once, after the cluster service has started, and before the node accepts or delivers mail.
    func prepare()
    /// Works until the task is cancelled. The store is open until it returns.
    func run() async
    var problems: [NodeStatus.Problem] { get }
    var operations: [AdminOperation] { get }
}

extension Service {
    package func prepare() {}
    package func run() async {}
    package var problems: [NodeStatus.Problem] { [] }
    package var operations: [AdminOperation] { [] }
}
