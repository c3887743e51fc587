import MailValues

/// The PTR names of an address that resolve back to it (RFC 8601 §3, RFC 7208 §5.5).
struct ReverseNames {
    /// PTR names that are checked. The others are ignored (RFC 7208 §4.6.4).
    static let namesMost = 10

    private(set) var confirmed: [String] = []
    private var listed: [String] = []
    private var dnsError: Outcome?

    init(of address: IPAddress, stopsAtFirst: Bool, _ dns: Lookups) async {
        do { listed = try await dns.names(of: address) } catch { dnsError = error }
        for name in listed.prefix(Self.namesMost) {
            do {
                guard try await dns.addresses(name, v4: address.isV4).contains(address) else { continue }
                confirmed.append(name)
                if stopsAtFirst { return }
            } catch {
                dnsError = error
            }
        }
    }

    var hasNoRecord: Bool { listed.isEmpty && dnsError == nil }

    /// The result of `iprev` (RFC 8601 §2.7.3).
    var outcome: Outcome {
        if let name = confirmed.first { return Outcome(.pass, "the client's name is \(name)") }
        if let dnsError { return dnsError }
        guard let name = listed.first else { return Outcome(.permerror, "the client has no PTR record") }
        return Outcome(.fail, "\(name) does not resolve to the client's address")
    }
}
