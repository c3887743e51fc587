import AdminProtocol
import Agreement
import ClusterNode
import CustomerEvents
import CustomerObjects
import CustomerService
import DNSRecords
import Glibc
import HTTPClient
import HostSystem
import NodeConfiguration
import Services
import Timers

/// The parts of a node that serve its customers.
struct Customers: Sendable {
    let directory: CustomerDirectory
    let service: CustomerService
    let proofs: ProofService
    let webhooks: WebhookService
    let usage: UsageService
    /// Is requested when the node may have missed changes.
    let catchingUp = Wakeup()
    let comparison = MemberComparison()
    /// It outlasts the store, so it shows that a node with an empty store was a member.
    let membershipFile: String
    /// One for each `WebhookService.Pool`.
    private let clients: [CurlClient]

    /// Reads the store on the caller's thread.
    init(
        _ context: ServiceContext, _ directory: CustomerDirectory, _ configuration: Configuration,
        cluster: ClusterService, agreement: Agreement, resolver: any DNSResolver
    ) {
        let clients = WebhookService.Pool.allCases.map { pool in
            CurlClient(
                authoritiesFile: configuration.tls.serverAuthoritiesFile,
                userAgent: "Chappe/\(NodeVersion.text)",
                requestsMost: pool.requestsMost)
        }
        (self.directory, self.clients) = (directory, clients)
        service = CustomerService(context, directory, agreement: agreement) {
            await cluster.localOrderObstacle() == nil
        }
        proofs = ProofService(service, resolver: resolver) { [clock = SystemDeliveryClock()] in clock.now }
        membershipFile = configuration.dataDirectory + "/cluster.member"
        // Every release writes this file later in its first start.
        if access(configuration.dataDirectory + "/login-secret", F_OK) != 0 { service.log.markAsNew() }
        webhooks = WebhookService(
            context, directory, resolver: resolver, eventsMost: configuration.events.webhookEventsMost
        ) {
            try await clients[$1.rawValue].sendAtOnce($0)
        }
        usage = UsageService(context, directory)
    }

    @Sendable func change(_ change: ObjectChange, by author: ChangeAuthor) async -> AdminProblem? {
        await service.change([change], by: author, reason: "the recipient's own list").first?.problem
    }

    @Sendable func changeLogin(_ change: ObjectChange, by author: ChangeAuthor) async -> AdminProblem? {
        await service.change([change], by: author, reason: "the user's own login").first?.problem
    }

    func close() { for client in clients { client.close() } }
}
