package import MailValues
import SMTPProtocol

/// What the policy would do with a message for one address, for `chappe route`.
package struct RoutePreview: Sendable, Equatable, Encodable {
    package struct Delivery: Sendable, Equatable, Encodable {
        package let recipient: String
        package let sender: String
        package let route: String
        package let isArchiveCopy: Bool
    }

    package private(set) var steps: [String] = []
    package private(set) var refusal: String?
    package private(set) var deliveries: [Delivery] = []
    private var mayRelay: Bool

    package init(
        _ recipient: Mailbox, from sender: ReversePath, client: ClientIdentity, policy: RelayPolicy,
        srs: SenderRewriting?, now: Timestamp
    ) {
        mayRelay = policy.right(of: client) != nil
        refusal = policy.senderDecision(sender, client: client)?.description
        guard refusal == nil else { return }
        var recipients = [recipient]
        if case .original(let original)? = srs?.reversed(recipient, now: now) {
            recipients = [original]
            steps.append(Resolution.step("SRS address", recipient, recipients))
        }
        if steps.isEmpty || policy.isRelayDomain(recipients[0].domain) {
            recipients = decide(recipients[0], sender, client, policy)
        }
        guard refusal == nil else { return }
        let plan = policy.plan(
            sender: sender, given: [recipient], recipients: recipients, client: client, mayRelay: mayRelay)
        steps += plan.steps + (plan.route.map { ["sender route: \($0)"] } ?? [])
        deliveries = (recipients + plan.archive.filter { !recipients.contains($0) }).map { mailbox in
            let route = policy.routes.choosing(plan.route).route(for: mailbox.domain)
            var usesSRS = client.account == nil && !policy.isRelayDomain(mailbox.domain)
            if case .lmtp = route { usesSRS = false }
            let forwarder = usesSRS ? plan.sender.mailbox.flatMap { srs?.rewritten($0, now: now) } : nil
            return Delivery(
                recipient: mailbox.description, sender: forwarder?.description ?? plan.sender.description,
                route: Self.text(of: route), isArchiveCopy: !recipients.contains(mailbox))
        }
    }

    private mutating func decide(
        _ given: Mailbox, _ sender: ReversePath, _ client: ClientIdentity, _ policy: RelayPolicy,
        answers: [Mailbox: Bool] = [:]
    ) -> [Mailbox] {
        let command = RecipientCommand(mailbox: given, rawPath: Array(given.description.utf8))
        var (resolution, right) = (Resolution(given), Right?.none)
        switch policy.recipientDecision(command, sender: sender, client: client, answers: answers) {
        case .refuse(let reply):
            if reply != RelayPolicy.Replies.relayDenied {
                steps += policy.rewriting.resolved(resolution).steps
            }
            refusal = reply.description
            return []
        case .lookUp(let mailbox, _):
            steps.append(
                "directory: the node asks whether \(mailbox) exists; this preview assumes that it does")
            return decide(given, sender, client, policy, answers: answers.merging([mailbox: true]) { $1 })
        case .accept(let found, let mailbox):
            resolution.replace("alias") { _ in [mailbox] }
            right = found
        case .acceptAlias(let found, let readers):
            resolution.replace("alias") { _ in readers }
            right = found
        case .acceptResolved(let result, let found, _): (resolution, right) = (result, found)
        case .acceptProvisionally: break
        }
        if right == nil { mayRelay = true }
        steps.append(
            "accepted: \(right?.description ?? "shared network, if the message has the provider's header")")
        steps += resolution.steps
        return resolution.addresses
    }

    private static func text(of route: Route) -> String {
        func text(_ kind: String, _ route: SmarthostRoute) -> String {
            ([kind] + route.hosts.map(\.description)).joined(separator: " ")
                + (route.credentials.map { ", credentials \($0)" } ?? "")
        }
        return switch route {
        case .mx: "mx"
        case .smarthost(let hosts): text("smarthost", hosts)
        case .lmtp(let hosts): text("lmtp", hosts)
        case .refuse(let reply): "bounce: \(reply)"
        }
    }
}
