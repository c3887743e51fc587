import AdminProtocol
import Delivery
import MailValues

extension RelayNode {
    /// Nil if the quarantine is empty.
    var quarantinedMessages: Int? {
        let count = dispatcher.status.quarantined
        return count > 0 ? count : nil
    }

    /// Never an obstacle: a quarantine is rarely empty, and a stop delays no delivery from it.
    var quarantineStopFindings: [Checkup.Finding] {
        guard let count = quarantinedMessages else { return [] }
        return [
            .init(
                .ok,
                "\(count.counted("quarantined message is", "quarantined messages are")) kept on this node",
                advice:
                    "a release waits for its return or a take-over; before you remove it permanently, run `chappe leave`"
            )
        ]
    }
}
