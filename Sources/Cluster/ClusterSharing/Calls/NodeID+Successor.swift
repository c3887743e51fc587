import MailValues

extension NodeID {
    /// The next member in the ring of ids. It gets this node's newest counts before the others do.
    func successor(among living: [NodeID]) -> NodeID? { living.filter { $0 > self }.min() ?? living.min() }
}
