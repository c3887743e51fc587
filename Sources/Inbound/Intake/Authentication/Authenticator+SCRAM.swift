internal import Cryptography
internal import MailValues
internal import SMTPProtocol
internal import Synchronization

/// SCRAM: the client digests, we compare (RFC 5802).
extension Authenticator {
    func beginScram(
        _ octets: [UInt8], isPlus: Bool, _ session: inout AuthenticationSession, _ facts: ConnectionFacts,
        _ now: Timestamp
    ) -> Answer {
        do throws(ScramError) {
            let first = try ScramClientFirst(parsing: octets)
            session.claim(first.name)
            guard let name = accounts.name(first.name) else { throw .badName }
            if let other = first.authorizationName, accounts.name(other) != name { throw .badName }
            let exporter = facts.tls.flatMap { $0.allowsChannelBinding ? $0.exporter : nil } ?? []
            var random = SecureRandom()
            let exchange = try ScramServer(
                first, verifier: verifier(for: name),
                binding: ScramServer.Binding(
                    isPlus: isPlus, wasOffered: settings.offersChannelBinding && !exporter.isEmpty,
                    exporter: exporter),
                entropy: random.octets(count: ScramServer.nonceOctets))
            session.state = .awaitingScramFinal(exchange, name: name)
            return .challenge(exchange.firstMessage)
        } catch {
            noteScram(from: facts.client, isRight: false, now: now)
            return refusal(for: error, FailureLimiter.Attempt(from: facts.client, account: nil), now)
        }
    }

    func finishScram(
        _ octets: [UInt8], _ exchange: ScramServer, _ name: PreparedName,
        _ session: inout AuthenticationSession,
        _ attempt: FailureLimiter.Attempt, _ now: Timestamp
    ) -> Answer {
        // Before the proof is looked at: past the limit nobody learns whether it was right.
        let charge = memory.withLock { $0.failures.charge(attempt, now: now) }
        guard let charge else { return AuthenticationReplies.tooManyFailures }
        do throws(ScramError) {
            let final = try exchange.finalMessage(answering: octets)
            memory.withLock {
                $0.failures.refund(charge)
                $0.failures.succeeded(attempt, now: now)
            }
            session.state = .awaitingScramEnd(name: name)
            return .challenge(final)
        } catch {
            return error == .malformed ? AuthenticationReplies.malformed : AuthenticationReplies.wrong
        }
    }

    private func refusal(for error: ScramError, _ attempt: FailureLimiter.Attempt, _ now: Timestamp) -> Answer
    {
        guard memory.withLock({ $0.failures.charge(attempt, now: now) }) != nil else {
            return AuthenticationReplies.tooManyFailures
        }
        switch error {
        case .malformed, .extensionRequired: return AuthenticationReplies.malformed
        case .badName, .channelBindingMismatch, .nonceMismatch, .badProof, .badIterations, .serverRefused,
            .badServerSignature:
            return AuthenticationReplies.wrong
        }
    }
}
