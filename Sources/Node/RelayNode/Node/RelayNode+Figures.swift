import Bounces
import CustomerEvents
import CustomerService
import Delivery
import NodeConfiguration
import QueueCopies
import QueueEngine
import QueueStorage
import Services

extension FigureService: DeliveryCounts {}

extension RelayNode {
    func addFigureServices(_ context: ServiceContext) {
        let figures = FigureService(context, customers.directory)
        store.add(figures)
        copies.store.deliveryCounts = figures
        services.add(figures, stops: .afterDelivery) { plan in
            let shipped = ProviderRules(
                plan.outbound.replies.catalogue.providers.map { (suffix: $0.key, name: $0.value) })
            figures.adopt { [own = plan.delivery.providers] in
                own.provider(of: $0) ?? shipped.provider(of: $0)
            }
        }
        let watch = TenantWatch(figures, customers.directory) { [customers] change, author, reason in
            await customers.service.change([change], by: author, reason: reason).first?.problem
        }
        services.add(watch, stops: .first) { watch.adopt($0.configuration.tenantWatch) }
    }
}
