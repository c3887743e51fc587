import MailValues
package import Pacing

extension Dispatcher {
    /// Follows the cluster's warm-up, and resumes the mail that has waited for a new day.
    package func adopt(_ use: WarmUpUse) {
        let now = seams.clock.now
        state.withLock { state in
            let providers = state.pacer.adopt(use, now: now)
            // After the last day, this node no longer needs the member that had the share.
            for provider in providers { state.unshared.forget(provider: provider) }
            if !providers.isEmpty { state.resumeSuspended(of: state.domains(of: providers)) }
        }
    }
}
