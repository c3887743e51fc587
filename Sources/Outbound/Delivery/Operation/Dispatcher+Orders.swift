import MailValues
import QueueEngine

/// The orders for tenants and mailings.
extension Dispatcher {
    /// Stands for the member that has asked. Any delegate can cancel mail, so it must be recoverable (decision 34).
    private static let cancellingMember = "customers"

    /// `DeliverySettings.order` may have other answers for these tenants. No attempt starts against them afterwards.
    ///
    /// - Parameters:
    ///   - owners: Nil among them stands for the provider. Nil instead of them means all.
    ///   - labelling: Those of them that have a new order for a label.
    package func reviewOrders(of owners: Set<String?>?, labelling: Set<String?> = []) {
        retryDeferred(of: state.withLock { $0.reviewOrders(of: owners, labelling: labelling) })
    }

    /// If the store refuses, the next pass tries again.
    func dropCancelled() async {
        while let batch = state.withLock({ $0.nextCancelled() }) {
            for (reason, ids) in batch {
                let order = OperationOrder(
                    .delete, by: "cancellation", reason: reason, member: Self.cancellingMember,
                    keepsArchiveCopies: true)
                _ = try? await carryOut(order, on: .ids(ids))
            }
            await Task.yield()
        }
    }
}

extension DispatchState {
    /// The order that stops a message. It names no tenant and no mailing if several owners can see the message.
    func orderObstacle(of envelope: Envelope) -> HostFailure? {
        guard envelope.labels != nil || envelope.mailing.label != nil else { return nil }
        let waiting = envelope.recipients.filter { $0.progress.state == .waiting }
        let streams = Set(
            waiting.map { recipient -> MailStream in
                var stream = MailStream(for: recipient, of: envelope)
                stream.period = settings.period(stream, envelope.acceptedAt).start
                return stream
            })
        guard let text = streams.compactMap({ settings.order($0).stop?.text }).min() else { return nil }
        let reason =
            envelope.changesOwner ? "the tenant that sends or forwards it is paused or suspended" : text
        return HostFailure(
            reply: Reply(451, EnhancedStatus(4, 7, 0), "Not sent, because \(reason)"), host: nil,
            isLocalReply: true)
    }
}
