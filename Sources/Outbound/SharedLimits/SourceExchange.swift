package import ClusterInterface
import ClusterSharing
package import Delivery
import MailValues
import Services
package import SourceAddresses
import Timers

/// Asks the members for their source addresses and their load, so that delivery can move mail to them.
package final class SourceExchange: Service {
    package struct Seams: Sendable {
        /// Whether any source address belongs to one node.
        var isNeeded: @Sendable () -> Bool
        var standing: @Sendable () -> SourceOffer.Standing
        var observe: @Sendable (MemberSources) -> Void

        package init(
            isNeeded: @escaping @Sendable () -> Bool,
            standing: @escaping @Sendable () -> SourceOffer.Standing,
            observe: @escaping @Sendable (MemberSources) -> Void
        ) { (self.isNeeded, self.standing, self.observe) = (isNeeded, standing, observe) }
    }

    private static let call = "sources.offer"
    private static let interval = Duration.seconds(2)
    /// The offer of a living member counts for this many rounds without an answer.
    private static let missesMost = 3

    private let cluster: any ClusterAccess
    private let dispatcher: Dispatcher
    private let seams: Seams

    package init(cluster: any ClusterAccess, dispatcher: Dispatcher, seams: Seams) {
        (self.cluster, self.dispatcher, self.seams) = (cluster, dispatcher, seams)
        cluster.answer(Self.call, to: Bool.self) { [weak dispatcher] _ in
            var offer = dispatcher?.sourceOffer() ?? SourceOffer()
            offer.standing = seams.standing()
            return offer
        }
    }

    package func run() async {
        var known: [NodeID: (offer: SourceOffer, misses: Int)] = [:]
        var loads = PoolLoads()
        await repeating(every: Self.interval) {
            let members = seams.isNeeded() ? cluster.otherMembers.filter(\.isAlive) : []
            guard !members.isEmpty || !known.isEmpty else { return }
            let answers = await offers(of: members)
            known = members.reduce(into: [:]) { new, member in
                let old = known[member.id].flatMap {
                    $0.misses < Self.missesMost ? ($0.offer, $0.misses + 1) : nil
                }
                new[member.id] = answers[member.id].map { ($0, 0) } ?? old
            }
            var all: [NodeID?: SourceOffer] = [nil: dispatcher.sourceOffer()]
            for (member, offer) in answers { all[member] = offer }
            loads.add(all)
            let sources = MemberSources(known.mapValues(\.offer))
            dispatcher.adopt(sources, loads: loads)
            seams.observe(sources)
        }
    }

    /// A member of version 0.3.0 does not answer, and gets no mail.
    private func offers(of members: [MemberIdentity]) async -> [NodeID: SourceOffer] {
        await withTaskGroup(of: (NodeID, SourceOffer?).self) { [cluster] group in
            for member in members {
                group.addTask {
                    let offer: SourceOffer? = try? await cluster.ask(
                        member, Self.call, true, timeout: Self.interval)
                    return (member.id, offer)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}
