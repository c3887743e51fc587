package import DNSRecords
package import MailValues
import Synchronization

/// A resolver for a few lookups whose answers must be current. It uses no thread before the first one.
///
/// It empties its cache by starting a new resolver. libunbound's `cache-max-ttl` would apply to the whole process.
package final class OnDemandResolver: DNSResolver {
    private typealias Current = (resolver: UnboundResolver, until: ContinuousClock.Instant)

    private let settings: ResolverSettings
    private let cacheLongest: Duration
    private let state = Mutex<(current: Current?, isClosed: Bool)>((nil, false))

    package init(_ settings: ResolverSettings, cacheLongest: Duration = .seconds(1)) {
        (self.settings, self.cacheLongest) = (settings, cacheLongest)
    }

    package func close() async {
        await state.withLock { exchange(&$0, with: (nil, true)).current?.resolver }?.close()
    }

    package func mx(_ name: String) async throws(DNSError) -> DNSAnswer<MXRecord> {
        try await started().mx(name)
    }

    package func addressesV4(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await started().addressesV4(name)
    }

    package func addressesV6(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await started().addressesV6(name)
    }

    package func names(of address: IPAddress) async throws(DNSError) -> DNSAnswer<String> {
        try await started().names(of: address)
    }

    package func txt(_ name: String) async throws(DNSError) -> DNSAnswer<[UInt8]> {
        try await started().txt(name)
    }

    package func tlsa(_ name: String) async throws(DNSError) -> DNSAnswer<TLSARecord> {
        try await started().tlsa(name)
    }

    package func alias(_ name: String) async throws(DNSError) -> DNSAnswer<String> {
        try await started().alias(name)
    }

    private func started() throws(DNSError) -> UnboundResolver {
        try state.withLock { state throws(DNSError) in
            if let current = state.current, current.until > .now { return current.resolver }
            guard !state.isClosed else { throw .temporary(detail: "the node is stopping") }
            do {
                let resolver = try UnboundResolver(settings)
                // The earlier resolver ends after its last lookup.
                state.current = (resolver, .now + cacheLongest)
                return resolver
            } catch { throw .temporary(detail: "\(error)") }
        }
    }
}
