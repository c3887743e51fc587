import CustomerObjects
package import MailValues
package import Pacing
import SMTPProtocol
import SourceAddresses
package import SourceWatch

extension Configuration {
    /// With all addresses of the directory as they are now. A floating address has its own node here.
    package var sources: SourceSettings {
        var all = outbound.sources
        for (address, terms) in directory.sources where all.addresses[address] == nil {
            all.addresses[address] = SourceSettings.Address(terms)
            all.pools[terms.pool ?? SourcePools.defaultName, default: .init([:])].weights[address] =
                terms.weight
        }
        return all
    }
}

extension SourceSettings.Address {
    init(_ terms: SourceTerms) {
        self.init()
        (node, isFloating) = (terms.node, terms.isFloating)
        (source.helloName, source.proxy, source.local) = (terms.helloName, terms.proxy, terms.local)
    }
}

extension NodePlan {
    /// With the tenants and the source addresses of the directory as they are now.
    package var pace: PaceSettings {
        var pace = outbound.replies.pace
        let sources = configuration.directory.sources
        pace.tenantRates = configuration.directory.tenantRates
        pace.nodeAddresses = Set(sources.filter { $1.node != nil }.keys)
        pace.warmUpAddresses = Array(sources.filter { $1.isInWarmUp }.keys).inOrder
        return pace
    }

    /// Sets `sources` and the pools from the directory as it is now.
    ///
    /// - Parameter floating: The floating addresses that this node holds.
    package mutating func addSourceObjects(floating: Set<IPAddress> = []) {
        sources = configuration.sources
        sources.assignFloating(floating, to: configuration.hostname)
        sources.lists = configuration.outbound.watchLists.filter { !sources.subjects(of: $0).isEmpty }
        var pools = sources.pools(on: configuration.hostname)
        for (address, terms) in configuration.directory.sources {
            let login = terms.login.flatMap { outbound.credentials[$0] }
            if login?.suitsProxy == true { pools.sources[address]?.proxy?.credentials = login }
        }
        // The first address of one node must not stop the mail of the others.
        if configuration.outbound.sources.pools[SourcePools.defaultName] == nil,
            pools.pools[SourcePools.defaultName]?.weights.isEmpty == true
        {
            pools.pools[SourcePools.defaultName] = nil
        }
        outbound.pools = pools
    }
}

extension DialTarget.Credentials {
    var suitsProxy: Bool {
        tokenGrant == nil && max(user.utf8.count, password.utf8.count) <= OutboundProxy.loginOctetsLongest
    }
}
