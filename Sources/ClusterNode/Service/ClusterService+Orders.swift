package import AdminProtocol
import MailValues
import Membership

extension ClusterService {
    /// An order is checked where it is given: members must not have to judge how long it may hold.
    static func checkLifetime(of order: Order, now: Timestamp) throws(AdminProblem) {
        guard let expires = order.expires else { return }
        guard expires > now else {
            throw AdminProblem(
                .refused, "the order ended at \(Moment(expires)), before it was given",
                advice: "compare the clocks of this node and of the machine on which it was signed")
        }
        guard expires - now <= Order.lifetimeLongest else {
            throw AdminProblem(
                .badRequest, "an order cannot end later than in \(Order.daysLongest) days",
                advice: "without an end it holds until a newer order replaces it")
        }
    }

    /// Why nobody orders anything of this node alone; nil: it is in no cluster.
    package func localOrderObstacle() -> AdminProblem? {
        do throws(AdminProblem) { try participation.checkCommand() } catch {
            return member == nil && !participation.isEvicted && !hasLeft ? nil : error
        }
        return AdminProblem(
            .refused, "this node is in a cluster, whose operator signs its orders",
            advice: "use `chappe` with --operator-key")
    }
}
