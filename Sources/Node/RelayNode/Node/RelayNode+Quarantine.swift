import Delivery

extension RelayNode {
    /// Nil if the quarantine is empty.
    var quarantinedMessages: Int? {
        let count = dispatcher.status.quarantined
        return count > 0 ? count : nil
    }
}
