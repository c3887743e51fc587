import DNSRecords
import MailValues

/// DNS for the checks: a missing or invalid name has no records, and every other error is `temperror`.
///
/// After the task is cancelled, no further lookup starts.
struct Lookups: Sendable {
    let resolver: any DNSResolver

    func txt(_ name: String) async throws(Outcome) -> [[UInt8]] {
        try await records(name) { try await resolver.txt($0) } ?? []
    }

    func mx(_ name: String) async throws(Outcome) -> [MXRecord] {
        try await records(name) { try await resolver.mx($0) } ?? []
    }

    func addresses(_ name: String, v4: Bool) async throws(Outcome) -> [IPAddress] {
        try await records(name) { try await v4 ? resolver.addressesV4($0) : resolver.addressesV6($0) } ?? []
    }

    func names(of address: IPAddress) async throws(Outcome) -> [String] {
        try await records(DNSName.reverse(of: address)) { _ in try await resolver.names(of: address) } ?? []
    }

    func exists(_ name: String) async throws(Outcome) -> Bool {
        try await records(name) { try await resolver.addressesV4($0) } != nil
    }

    private func records<Value>(
        _ name: String, _ query: (String) async throws -> DNSAnswer<Value>
    ) async throws(Outcome) -> [Value]? {
        guard let name = DNSName.queried(name) else { return nil }
        do {
            try Task.checkCancellation()
            return try await query(name).values
        } catch DNSError.noSuchName, DNSError.badName {
            return nil
        } catch {
            if error is CancellationError { resolver.skippedLookup() }
            let cause = Task.isCancelled ? "timed out" : "failed: \(error)"
            throw Outcome(.temperror, "the DNS lookup of \(name) \(cause)")
        }
    }
}

extension String {
    /// Whether this name is `domain` or a subdomain of it. Both are normalised.
    func isWithin(_ domain: String) -> Bool { self == domain || hasSuffix("." + domain) }
}
