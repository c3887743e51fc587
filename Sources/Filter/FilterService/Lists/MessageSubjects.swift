import BlockLists
import DNSRecords
import FilterValues
import MailValues
import MessageAnalysis

/// What the lists are asked about for one message, the most important first.
struct MessageSubjects {
    /// The limits for DNS lists. Local lists get all subjects.
    static let domainsMost = 20
    static let hostNamesMost = 10
    /// Of mail addresses, and of links to IP addresses.
    static let addressesMost = 5

    /// Earlier hops are never looked up: a user's home address is rightly listed.
    private let client: IPAddress?
    private var hosts: [HostName] = []
    /// Those of `hosts` that the reader can go to.
    private var linkHosts: [HostName] = []
    private var addresses: [String] = []

    init(_ message: ExaminedMessage) {
        let (context, view) = (message.context, message.view)
        client = context.direction == .incoming ? context.client : nil
        if context.direction == .incoming {
            let authors = view.replyTo.prefix(2) + view.from.prefix(2)
            (hosts, addresses) = (authors.compactMap(\.host), authors.map(\.address))
            if let sender = context.reversePath?.mailbox {
                hosts.append(HostName(sender.domain.name))
                addresses.append(sender.description)
            }
        }
        // A link is large, so the loops copy only its host. Most links have the host of the one before.
        func add(_ host: HostName?, to list: inout [HostName]) {
            if let host, host != list.last { list.append(host) }
        }
        let (all, inTexts) = (view.allLinks, view.links)
        for index in all.indices where all[index].source != .image {
            add(all[index].host, to: &hosts)
            if all[index].isWeb { add(all[index].host, to: &linkHosts) }
        }
        for index in inTexts.indices {
            if inTexts[index].source == .image { add(inTexts[index].host, to: &hosts) }
            if inTexts[index].scheme == "mailto", let user = inTexts[index].user,
                let host = inTexts[index].host
            {
                addresses.append("\(user)@\(host.name)")
            }
        }
    }

    var forLocalLists: [ListSubject] {
        (client.map { [.host($0)] } ?? []) + Self.unique(hosts.map(\.name)).map { .domain($0) }
            + linkAddresses + mailAddresses
    }

    /// `hostNames` are for the lists that contain single hosts of a domain. `leftOut` says what exceeds the limits.
    func forDNSLists(
        skipping skipped: Set<Domain>
    ) -> (subjects: [ListSubject], hostNames: [ListSubject], leftOut: [String]) {
        let names = hosts.filter { !skipped.contains(Domain($0.name)) }.map(\.registrableDomain)
        let domains = Self.unique(names).filter { $0.utf8.contains(0x2E) && !skipped.contains(Domain($0)) }
            .compactMap { ListSubject(domain: $0) }
        var subjects = Array(domains.prefix(Self.domainsMost) + mailAddresses.prefix(Self.addressesMost))
        if let client, client.isPubliclyDialable { subjects.insert(.host(client), at: 0) }
        let below = linkHosts.filter {
            $0.name != $0.registrableDomain && !skipped.contains(Domain($0.name))
                && !skipped.contains(Domain($0.registrableDomain))
        }
        // A list that has www.example.com usually has example.com, so those names go last.
        let all = Self.unique(below.map(\.name))
        let hostNames = (all.filter { !$0.hasPrefix("www.") } + all.filter { $0.hasPrefix("www.") })
            .compactMap { ListSubject(domain: $0) }
        let linkAddresses = linkAddresses
        let leftOut = [
            ("domains", domains.count, Self.domainsMost), ("host names", hostNames.count, Self.hostNamesMost),
            ("IP addresses", linkAddresses.count, Self.addressesMost),
        ].filter { $1 > $2 }.map { "\($1 - $2) \($0) after the first \($2) were not looked up" }
        return (
            subjects + linkAddresses.prefix(Self.addressesMost), Array(hostNames.prefix(Self.hostNamesMost)),
            leftOut
        )
    }

    private var linkAddresses: [ListSubject] {
        var seen: Set<IPAddress> = []
        return hosts.compactMap(\.address).filter { $0.isPubliclyDialable && seen.insert($0).inserted }.map {
            .linkAddress($0)
        }
    }

    private var mailAddresses: [ListSubject] {
        Self.unique(addresses).filter { $0.contains("@") }.compactMap { ListSubject($0) }
    }

    private static func unique(_ texts: [String]) -> [String] {
        var seen: Set<String> = []
        return texts.filter { seen.insert($0).inserted }
    }
}
