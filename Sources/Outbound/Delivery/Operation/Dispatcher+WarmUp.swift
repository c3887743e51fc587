import MailValues
package import Pacing

extension Dispatcher {
    /// Follows the cluster's warm-up, and retries the mail for which a new day has begun.
    package func adopt(_ use: WarmUpUse) {
        let now = seams.clock.now
        let domains = state.withLock { state in
            let providers = state.pacer.adopt(use, now: now)
            // After the last day, this node no longer needs the member that had the share.
            for provider in providers { state.unshared.forget(provider: provider) }
            return providers.isEmpty ? [] : state.domains(of: providers)
        }
        retryDeferred(of: domains)
    }
}
