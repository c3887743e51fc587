import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Synchronization

/// A member as an observer: it stores an owner's `Lapse`, and gives it to the holder.
extension CopyService {
    func answerLapseCalls() {
        let (cluster, records) = (context.cluster, context.store)
        cluster.allowWitnesses(toCall: CopyCall.lapse)
        cluster.answer(CopyCall.lapse) { [weak cluster] octets, owner async throws(CallFailure) in
            guard let holder = Lapse(octets: octets)?.holder,
                cluster?.voters.map(\.id).contains(holder) == true
            else {
                throw CallFailure("the request is malformed, or names no member")
            }
            let change = QueueChange.copyRecord(
                key: RecordKind.lapse.key(owner.id.octets, holder.octets), value: octets)
            if let failure = await records.failure(committing: [change]) { throw CallFailure("\(failure)") }
            return []
        }
        cluster.answer(CopyCall.readLapse) { [weak self] octets, holder async throws(CallFailure) in
            guard let self, let owner = NodeID(octets: octets), self.holder.state.withLock({ $0.isLoaded })
            else { throw CallFailure("it is starting, or cannot read the request") }
            do {
                let stored = try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try records.record(Lapse.self, RecordKind.lapse.key(octets, holder.id.octets))
                }
                var lapse = stored ?? Lapse(holder: holder.id)
                lapse.sighting = self.holder.watch.sighting(of: owner)
                return lapse.octets
            } catch { throw CallFailure("\(error)") }
        }
    }
}
