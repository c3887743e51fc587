import Synchronization
import Timers

/// A step with several calls in flight, so that the distance to a holder does not limit the rate.
extension CopyingStore {
    /// Sends batches until none is left or the term needs a single call. Returns whether more is waiting.
    ///
    /// - Parameters:
    ///   - wakeup: Is requested when the link has new jobs.
    ///   - goesOn: Is asked after each wakeup. If it is false, the step ends with the batches in flight.
    func stepWithWindow(_ index: Int, wakeup: Wakeup, while goesOn: () -> Bool) async -> Bool {
        openWindow(index)
        await withDiscardingTaskGroup { group in
            _ = await wakeup.wait {
                while let batch = takeBatch(index) {
                    group.addTask {
                        await self.send(batch, index)
                        wakeup.request()
                    }
                }
                if !goesOn() { state.withLock { $0.links[index].window?.isOpen = false } }
                return link(index) { $0.window?.batches.isEmpty != false || $0.window?.failure is SlowHolder }
            }
            // After a timeout, the other calls would only delay the next step.
            group.cancelAll()
        }
        return await closeWindow(index)
    }

    func openWindow(_ index: Int) {
        let window = CallWindow(round: newRound(), conditions: conditions)
        state.withLock { $0.links[index].window = window }
    }

    func takeBatch(_ index: Int) -> CallWindow.Batch? {
        let (conditions, now) = (conditions, context.uptime())
        let isWorking = host?.isConfirmed == true && deliveryRefusal == nil
        return state.withLock { state in
            if !isWorking || state.links[index].window.map({ $0.conditions == conditions }) != true {
                state.links[index].window?.isOpen = false
            }
            return state.links[index].takeBatch(laterAtMost: Self.jobsPerBatch, now: now)
        }
    }

    func send(_ batch: CallWindow.Batch, _ index: Int) async {
        var (jobs, failure) = (batch.jobs[...], (any Error)?.none)
        do { try await send(jobs: &jobs, index) } catch { failure = error }
        giveBack(jobs)
        state.withLock { [failure] in $0.links[index].finish(batch, failure: failure) }
    }

    /// Call it when no batch is in flight. If the window has had none, it does an ordinary step.
    func closeWindow(_ index: Int) async -> Bool {
        guard let window = state.withLock({ $0.links[index].window.take() }), window.begun > 0 else {
            return await step(index)
        }
        guard let failure = window.failure else { return link(index) { $0.hasWork } }
        await fail(index, isSlow: failure is SlowHolder)
        return false
    }
}
