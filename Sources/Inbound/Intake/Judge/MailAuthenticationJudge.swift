import DNSRecords
import MailAuthentication
package import MailValues
import RoutingPolicy
import SMTPProtocol

/// Checks who sent a message from outside, and adds Authentication-Results. It never refuses or holds.
package final class MailAuthenticationJudge: MessageJudge {
    package let name = "the SPF, DKIM and DMARC checks"
    package let examinesRelayClients = false

    private let hostname: Domain
    private let trustedSealers: Set<String>
    private let waitForTimeout: @Sendable () async -> Void

    /// Returns nil if the checks are disabled.
    ///
    /// - Parameters:
    ///   - hostname: the authserv-id. `HeaderRules` must list it, so that forged fields are removed.
    ///   - pause: waits for the timeout, and returns early if its task is cancelled. Nil uses the system clock.
    package init?(
        _ settings: MailAuthenticationSettings, hostname: Domain,
        pause: (@Sendable (Duration) async -> Void)? = nil
    ) {
        guard settings.isEnabled else { return nil }
        self.hostname = hostname
        trustedSealers = Set(settings.trustedSealers.compactMap { DNSName.normalized($0.name) })
        waitForTimeout = {
            if let pause {
                await pause(settings.timeout)
            } else {
                try? await Task.sleep(for: settings.timeout)
            }
        }
    }

    package func judge(_ message: ReceivedMessage) async -> Judgement {
        guard let resolver = message.resolver else { return Judgement() }
        return await withTaskGroup(of: AuthenticationResults?.self) { group in
            group.addTask { await self.check(message, resolver) }
            group.addTask {
                await self.waitForTimeout()
                return nil
            }
            var judgement = Judgement()
            for await results in group {
                group.cancelAll()  // cancelled checks still return what they have
                guard let results else { continue }
                judgement.authentication = results
                judgement.tags = [results.field(serviceID: hostname.name)]
            }
            return judgement
        }
    }

    private func check(_ message: ReceivedMessage, _ resolver: any DNSResolver) async -> AuthenticationResults
    {
        let original = message.original
        let content = MessageContent(
            original.inMemory, laterPieces: original.inMemory.count..<original.pieceCount
        ) { try original.piece($0) }
        let address = message.client.address
        let session = SessionIdentity(
            client: address == ConnectionFacts.unknownClient ? nil : address, helloName: message.helloName,
            reversePath: message.reversePath)
        return await .check(
            content, from: session, trustedSealers: trustedSealers, resolver: resolver,
            now: message.receivedAt)
    }
}
