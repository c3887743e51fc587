import FilterValues
import MailValues
package import NodeConfiguration
import RoutingPolicy

extension SharedKnowledge.Settings {
    package init(_ configuration: Configuration) {
        self.init()
        follows = configuration.gate.follows
        blocksOpenRelays = configuration.filter.mode == .on && configuration.filter.relays.mode == .on
        protected = NetworkSet(
            configuration.gate.protected
                ?? ["127.0.0.0/8", "::1"].compactMap { Network($0) } + configuration.relay.networks.all)
    }
}
