import CustomerObjects
import FilterPolicy
import FilterValues
import MailValues
import MessageAnalysis
import RoutingPolicy

/// Examines a message again for each owner after the first. DNS, files and viruses are checked only once.
extension MailFilter {
    private typealias Leg = (place: Side.Place, path: RecipientPath)

    /// Our clients are mail programs and scripts, not servers. So these stay excused in mail to another owner.
    private static let clientCauses = DecisionPolicy.formCauses.union([
        "received-form", "mailer", "forged-mailer", "recipients", "sender-form", "reply-to",
    ])

    static func dependsOnOwner(_ part: any FilterPart) -> Bool {
        part is RulePart || part is ModelPart || part is SenderPart || part is CorrespondentPart
            || part is LearningPart || part is ReportPart
    }

    /// Leaves `message` with the addresses that its first owner knows.
    ///
    /// - Parameter shared: what the parts before `firstOwnPart` have found.
    func laterSides(
        of message: inout ExaminedMessage, after shared: CheckResult, _ plan: FilterPlan
    ) -> (receivers: [Side], exit: Side?) {
        let paths = message.context.paths
        let isFromOutside = message.context.direction == .incoming
        // If a stranger writes to several owners, none of them is the first.
        let isShared =
            isFromOutside && paths.contains { $0.steps[0].owner?.tenant != paths[0].steps[0].owner?.tenant }
        guard
            isFromOutside
                ? isShared || paths.contains(where: { $0.kind == .forward }) : message.context.arrives
        else { return ([], nil) }
        var (first, later, leaving) = ([RecipientPath](), [String?: [Leg]](), [Leg]())
        for (index, path) in paths.enumerated() {
            let legs: [Leg] = path.legs.enumerated().map { (Side.Place(recipient: index, leg: $0), $1) }
            first.append(legs[0].path)
            for leg in legs.dropFirst(isShared ? 0 : 1) {
                later[leg.path.steps[0].owner?.tenant, default: []].append(leg)
            }
            if forwardsToOutside(path, plan) { leaving += legs.suffix(1) }
        }
        message.context.address(to: first)
        let receivers = later.sorted { $0.key ?? "" < $1.key ?? "" }.map {
            side(of: $0.key, $0.value, message, shared, plan)
        }
        return (receivers, leaving.isEmpty ? nil : side(of: nil, leaving, message, shared, plan))
    }

    /// The thresholds that the owner of incoming mail has set on its domains.
    func ownThresholds(_ context: MailContext, _ plan: FilterPlan) -> [Domain: Thresholds] {
        guard context.direction == .incoming else { return [:] }
        return context.addresses.reduce(into: [:]) { all, address in
            guard let domain = plan.directory.domain(address.domain), let own = domain.thresholds,
                domain.owner.tenant == context.tenant || context.paths.isEmpty
            else { return }
            all[address.domain] = own
        }
    }

    /// Lets each receiver teach the message by its id.
    func rememberForReceivers(_ assessment: Assessment) {
        for side in assessment.receivers {
            var message = assessment.message
            message.context = side.context
            // Without actions no answer teaches it. The answer of one receiver would count for another.
            learning.decided(
                message, result: side.result,
                score: assessment.plan.policy.scoring.sheet(for: side.result).score,
                actions: [])
        }
    }

    /// Whether an alias passes the mail of somebody else to another site.
    private func forwardsToOutside(_ path: RecipientPath, _ plan: FilterPlan) -> Bool {
        guard path.kind == .forward, path.receiver == nil, path.sender == nil || path.legs.count > 1 else {
            return false
        }
        let domain = path.target.domain
        // A gateway's aliases lead to an internal domain: its own subdomain, or one for which it has a route.
        guard plan.directory.domain(domain)?.owner.tenant == nil,
            !SenderName.isFreeMail(HostName(domain.name))
        else { return true }
        if path.steps.contains(where: {
            $0.owner == .provider && domain.name.hasSuffix("." + $0.address.domain.name)
        }) {
            return false
        }
        switch plan.routes.addressRoute(for: path.target)?.route ?? plan.routes.configuredRoute(for: domain) {
        case .lmtp: return false
        case .smarthost(let route):
            if case .smarthost(let usual) = plan.routes.defaultRoute, usual.hosts == route.hosts {
                return true
            }
            return route.credentials != nil || path.forwarders.last?.owner != .provider
        case .mx, .refuse, nil: return true
        }
    }

    private func side(
        of tenant: String?, _ legs: [Leg], _ original: ExaminedMessage, _ shared: CheckResult,
        _ plan: FilterPlan
    ) -> Side {
        var (message, result) = (original, shared)
        message.context.tenant = tenant
        message.context.address(to: legs.map(\.path))
        let isFromOwnClient = original.context.direction != .incoming
        if isFromOwnClient {
            message.context.direction = .incoming
            (message.context.helloName, message.context.reverseName) = (nil, .unknown)
            result.circumstances.remove(.ownClient)
            checkAuthor(of: original, for: MailOwner(tenant: tenant), plan, &result)
        }
        let isFromCustomer = isFromOwnClient && result.circumstances.contains(.authenticated)
        for part in parts[firstOwnPart...] {
            if let model = part as? ModelPart {
                model.examine(message, isFromCustomer: isFromCustomer, result: &result)
            } else {
                part.examine(
                    Self.dependsOnOwner(part) || !isFromOwnClient ? message : original, result: &result)
            }
        }
        if isFromOwnClient {
            result.findings.removeAll {
                $0.silencedBy.contains(.ownClient) && Self.clientCauses.contains($0.cause)
            }
        }
        return Side(
            message.context, result, thresholds: ownThresholds(message.context, plan),
            places: legs.map(\.place))
    }

    /// Tells the provider's own notice from a lure that a script sends in its name.
    private static func leadsOnlyToAuthor(_ view: MessageView) -> Bool {
        let author = view.from.first?.host?.registrableDomain
        let hosts: [HostName?] = view.allLinks.map(\.host) + view.replyTo.map(\.host)
        return hosts.allSatisfy { $0?.registrableDomain == author }
    }

    /// Replaces SPF and DKIM for our own clients: the node knows who sends, and who owns the domain in From.
    private func checkAuthor(
        of message: ExaminedMessage, for receiver: MailOwner, _ plan: FilterPlan, _ result: inout CheckResult
    ) {
        guard let name = message.view.from.first?.host?.name,
            let domain = plan.directory.domain(Domain(name)), domain.claimant == nil
        else { return }
        let sender = MailOwner(tenant: message.context.tenant)
        if domain.owner == sender, message.view.from.count == 1 {
            result.circumstances.insert(.authenticated)
            if sender == .provider, Self.leadsOnlyToAuthor(message.view) {
                result.circumstances.insert(.providerNotice)
            }
        } else if domain.owner == receiver, sender != .provider {
            result.findings.append(
                SenderFinding.ownDomain.finding(
                    "From has our domain \(name), but another customer has sent it"))
        }
    }
}
