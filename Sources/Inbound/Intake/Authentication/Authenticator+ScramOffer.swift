package import MailValues
internal import Synchronization

/// Chooses the clients to which EHLO offers SCRAM while some accounts have an imported hash.
///
/// No list of mechanisms suits all. SCRAM cannot check such a hash, and a client that fails with it seldom tries PLAIN. Other
/// clients use nothing but SCRAM. EHLO comes before the account's name, so the client's address decides. If the choice was wrong,
/// the next connection gets the other list. The account plays no part, so the offer does not show whether it exists.
extension Authenticator {
    enum ScramOffer: Equatable {
        case made
        case withdrawn(at: Timestamp)
    }

    /// After a failure. A port monitor in the same office also leaves without a login, and must not bring the offer back.
    static let scramPause = Duration.seconds(3600)

    package func expectsScram(from client: IPAddress) -> Bool {
        let site = Self.site(of: client)
        return memory.withLock {
            $0.scramOffers[site].map { $0 == .made } ?? ($0.failures.known?.usesScram(site) == true)
        }
    }

    /// The client has seen the mechanisms, and has tried none.
    func noteNoLogin(from client: IPAddress, now: Timestamp) {
        let site = Self.site(of: client)
        memory.withLock {
            if case .withdrawn(let time) = $0.scramOffers[site], now - time < Self.scramPause,
                $0.failures.known?.usesScram(site) != true
            {
                return
            }
            $0.scramOffers[site] = .made
        }
    }

    func noteScram(from client: IPAddress, isRight: Bool, now: Timestamp) {
        let site = Self.site(of: client)
        memory.withLock {
            $0.scramOffers[site] = isRight ? .made : .withdrawn(at: now)
            if isRight { $0.failures.known?.addScramUser(site, now: now) }
        }
    }

    /// A machine changes its IPv6 address within its /64.
    private static func site(of client: IPAddress) -> String {
        "\(Network(client, prefixLength: client.isV4 ? 32 : 64))"
    }
}
