package import MailValues
internal import Synchronization

/// Chooses the clients to which EHLO offers SCRAM while some accounts have an imported hash.
///
/// No list of mechanisms suits all. SCRAM cannot check such a hash, and a client that fails with it seldom tries PLAIN. Other
/// clients use nothing but SCRAM. EHLO comes before the account's name, so the client's address decides. If the choice was wrong,
/// the next connection gets the other list. The account plays no part, so the offer does not show whether it exists.
extension Authenticator {
    package func expectsScram(from client: IPAddress) -> Bool {
        let site = Self.site(of: client)
        return memory.withLock { $0.scramOffers[site] ?? ($0.failures.known?.usesScram(site) == true) }
    }

    /// The client has seen the mechanisms, and has tried none.
    func noteNoLogin(from client: IPAddress) {
        memory.withLock { $0.scramOffers[Self.site(of: client)] = true }
    }

    func noteScram(from client: IPAddress, isRight: Bool, now: Timestamp) {
        let site = Self.site(of: client)
        memory.withLock {
            $0.scramOffers[site] = isRight
            if isRight { $0.failures.known?.addScramUser(site, now: now) }
        }
    }

    /// A machine changes its IPv6 address within its /64.
    private static func site(of client: IPAddress) -> String {
        "\(Network(client, prefixLength: client.isV4 ? 32 : 64))"
    }
}
