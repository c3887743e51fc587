import DNSRecords
import MailValues

package enum ARCResult: Sendable, Equatable {
    case notSealed
    /// The newest seal does not name a trusted sealer, so the chain was not checked.
    case untrusted(sealer: String?)
    /// The chain is valid. `results` is what the sealer found, as the value of an Authentication-Results field.
    case valid(sealer: String, results: String)
    /// The status is `fail` or `temperror`.
    case notValid(Outcome)
}

/// Validates the ARC chain if its newest seal names a trusted sealer.
///
/// Only the newest set covers the message as it is now. Anybody can put other content under an older, trusted
/// seal and add a set of their own.
enum ARCCheck: Sendable {
    case decided(ARCResult)
    case pending(ARCChain, sealer: String)

    init(_ message: MessageContent, trustedSealers: Set<String>, now: Timestamp) {
        let seals = message.fields("arc-seal").map(SignatureField.tags).map {
            (ARCChain.instance($0), $0["d"])
        }
        guard let (_, name) = seals.max(by: { $0.0 < $1.0 }) else {
            self = .decided(.notSealed)
            return
        }
        let sealer = name.flatMap(DNSName.fromTag)
        guard let sealer, trustedSealers.contains(sealer) else {
            self = .decided(.untrusted(sealer: sealer))
            return
        }
        do {
            self = .pending(try ARCChain(message, now: now), sealer: sealer)
        } catch {
            self = .decided(.notValid(Outcome(.fail, error.reason)))
        }
    }

    var bodyRequests: [BodyHasher.Request] {
        if case .pending(let chain, _) = self { [chain.newestSignature.bodyRequest] } else { [] }
    }

    func result(
        _ message: MessageContent, _ hashes: [BodyHasher.Request: BodyHasher.Hash], _ dns: Lookups
    ) async -> ARCResult {
        switch self {
        case .decided(let result): return result
        case .pending(let chain, let sealer):
            do {
                try await chain.verify(message, hashes, dns)
                return .valid(sealer: sealer, results: chain.newestResults)
            } catch {
                return .notValid(error.status == .temperror ? error : Outcome(.fail, error.reason))
            }
        }
    }
}
