import DNSRecords
import MailValues
import Timers

extension UnboundResolver {
    /// Shorter than the time after which `chappe` reports an idle node as frozen.
    package static let probeTimeout: Duration = .seconds(3)

    /// Makes a test lookup at the resolvers in `dns.forward`, if any, and returns the problem if it fails or times out.
    ///
    /// The zone `arpa` is signed, so this also updates `signatureProblem`. The name is random, so that an
    /// earlier result is not reused.
    package func probe(timeout: Duration = probeTimeout) async -> (what: String, remedy: String)? {
        guard !forwarders.isEmpty else { return nil }
        let works = await Timeout.run(within: timeout) { await self.answersProbe() && !Task.isCancelled }
        guard !works else { return nil }
        let names = forwarders.map(\.address.description).joined(separator: ", ")
        return (
            "a test lookup at the resolver in `dns.forward` (\(names.printable(limit: 100))) failed or timed out",
            "check that the resolver runs and accepts queries from this machine, or correct `dns.forward`"
        )
    }

    func answersProbe() async -> Bool {
        let name = "probe-\(UInt32.random(in: 0 ... .max)).arpa"
        do throws(DNSError) { _ = try await mx(name) } catch {
            if case .temporary = error { return false }
        }
        return true
    }
}
