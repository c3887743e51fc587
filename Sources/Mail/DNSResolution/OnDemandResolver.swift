package import DNSRecords
package import MailValues
import Synchronization

/// A resolver that starts at its first lookup, so that a node without a use for it spends no thread and no memory.
package final class OnDemandResolver: DNSResolver {
    private let settings: ResolverSettings
    private let state = Mutex<(resolver: UnboundResolver?, isClosed: Bool)>((nil, false))

    package init(_ settings: ResolverSettings) { self.settings = settings }

    package func close() async {
        await state.withLock { exchange(&$0, with: (nil, true)).resolver }?.close()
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
            if let resolver = state.resolver { return resolver }
            guard !state.isClosed else { throw .temporary(detail: "the node is stopping") }
            do {
                let resolver = try UnboundResolver(settings)
                state.resolver = resolver
                return resolver
            } catch { throw .temporary(detail: "\(error)") }
        }
    }
}
