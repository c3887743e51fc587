package import DNSRecords
package import MailValues

/// What the SMTP session shows about the sender of a message.
package struct SessionIdentity: Sendable, Hashable {
    static let unknownClient = Outcome(.temperror, "the client's address is not known")

    /// Nil if a proxy did not pass it on.
    package let client: IPAddress?
    package let helloName: String?
    package let reversePath: ReversePath

    package init(client: IPAddress?, helloName: String?, reversePath: ReversePath) {
        self.client = client
        self.helloName = helloName
        self.reversePath = reversePath
    }
}

/// The results of all checks for one message.
package struct AuthenticationResults: Sendable, Equatable {
    package let client: IPAddress?
    package let iprev: Outcome
    /// The reverse name that `iprev` confirmed.
    package let clientName: String?
    package let spf: SPFResult
    /// Never empty: an unsigned message has one result with the status `absent`.
    package let dkim: [DKIMResult]
    package let dmarc: DMARCResult
    package let arc: ARCResult

    /// Runs the checks concurrently.
    ///
    /// To set a deadline, cancel the task. Finished checks keep their results, and the others are `temperror`.
    ///
    /// - Parameter trustedSealers: domains in the form of `DNSName.normalized`.
    package static func check(
        _ message: MessageContent, from session: SessionIdentity, trustedSealers: Set<String>,
        resolver: any DNSResolver, now: Timestamp
    ) async -> AuthenticationResults {
        let dns = Lookups(resolver: resolver)
        async let iprev = checkReverseName(of: session.client, dns)
        async let spf = SPFCheck.result(for: session, dns)
        let dkimCheck = DKIMCheck(message, now: now)
        let arcCheck = ARCCheck(message, trustedSealers: trustedSealers, now: now)
        let requests = Set(dkimCheck.bodyRequests + arcCheck.bodyRequests)
        let arc: ARCResult
        let dkim: [DKIMResult]
        var dmarcCheck: DMARCCheck
        if requests.isEmpty {
            // Without a signature to verify, only DMARC waits, so it needs no task.
            dmarcCheck = await DMARCCheck(author: message.authorDomain, dns)
            (dkim, arc) = await (dkimCheck.results([:], dns), arcCheck.result(message, [:], dns))
        } else {
            async let discovery = DMARCCheck(author: message.authorDomain, dns)
            let hashes = await message.bodyHashes(requests)
            async let chain = arcCheck.result(message, hashes, dns)
            (dkim, arc, dmarcCheck) = await (dkimCheck.results(hashes, dns), chain, discovery)
        }
        let dmarc = await dmarcCheck.result(spf: spf, dkim: dkim)
        return await AuthenticationResults(
            client: session.client, iprev: iprev.0, clientName: iprev.name, spf: spf, dkim: dkim,
            dmarc: dmarc, arc: arc)
    }

    private static func checkReverseName(
        of client: IPAddress?, _ dns: Lookups
    ) async -> (Outcome, name: String?) {
        guard let client else { return (SessionIdentity.unknownClient, nil) }
        let names = await ReverseNames(of: client, stopsAtFirst: true, dns)
        return (names.outcome, names.confirmed.first)
    }
}
