package import DNSRecords
package import FilterValues
package import MailAuthentication
package import MailValues
import MessageFormat
import RoutingPolicy
import SMTPProtocol

/// Runs SPF, DKIM, DMARC, ARC and iprev on a message from outside. The filter calls `check`.
///
/// While the filter is off, it is intake's judge: it adds Authentication-Results, and no result refuses a message.
package final class MailAuthenticationJudge: MessageJudge {
    /// Runs the checks, and cancels them after the given time. Cancelled checks return what they have.
    ///
    /// It returns nil if the resolver stayed overloaded. The message is then deferred.
    package typealias Limiter =
        @Sendable (Duration, @escaping @Sendable () async -> AuthenticationResults) async ->
        AuthenticationResults?

    package let name = "the SPF, DKIM and DMARC checks"
    package let examinesRelayClients = false
    /// The authserv-id. `HeaderRules` must list it, so that forged fields are removed.
    package let serverName: String
    package let timeout: Duration

    private let trustedSealers: Set<String>
    private let limiter: Limiter

    /// Returns nil if the checks are disabled.
    package init?(_ settings: MailAuthenticationSettings, hostname: Domain, limiter: @escaping Limiter) {
        guard settings.isEnabled else { return nil }
        serverName = (settings.serverName ?? hostname).name
        timeout = settings.timeout
        trustedSealers = Set(settings.trustedSealers.compactMap { DNSName.normalized($0.name) })
        self.limiter = limiter
    }

    package func judge(_ message: ReceivedMessage) async -> Judgement {
        guard let resolver = message.resolver else { return Judgement() }
        let address = message.client.address
        let session = SessionIdentity(
            client: address == ConnectionFacts.unknownClient ? nil : address, helloName: message.helloName,
            reversePath: message.reversePath)
        let results = await limiter(timeout) {
            await self.check(message.octets, from: session, resolver: resolver, now: message.receivedAt)
        }
        var judgement = Judgement()
        guard let results else {
            judgement.refusal = Reply(
                451, EnhancedStatus(4, 4, 3), "The DNS resolver is overloaded, try again later")
            return judgement
        }
        judgement.authentication = results
        judgement.tags = [results.field(serviceID: serverName)]
        judgement.sender.results = judgement.tags.first
        judgement.sender.isAuthenticated = results.dmarc.outcome.status == .pass
        return judgement
    }

    /// The caller must cancel it after `timeout`.
    package func check(
        _ octets: MessageOctets, from session: SessionIdentity, resolver: any DNSResolver, now: Timestamp
    ) async -> AuthenticationResults {
        var first: [[UInt8]] = []
        var missing = HeaderLimits().sectionOctets
        while missing >= 0, first.count < octets.pieceCount, let piece = octets.piece(first.count) {
            first.append(piece)
            missing -= piece.count
        }
        let content = MessageContent(first, laterPieces: first.count..<octets.pieceCount) { number in
            // A piece is missing if the transaction was aborted.
            guard let piece = octets.piece(number) else { throw CancellationError() }
            return piece
        }
        return await .check(
            content, from: session, trustedSealers: trustedSealers, resolver: resolver, now: now)
    }
}
