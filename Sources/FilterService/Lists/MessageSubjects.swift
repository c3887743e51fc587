import BlockLists
import DNSRecords
import FilterValues
import MailValues
import MessageAnalysis

/// What the lists are asked about for one message, the most important first.
struct MessageSubjects {
    /// The limits for DNS lists. Local lists get all subjects.
    static let domainsMost = 20
    static let addressesMost = 5

    /// Earlier hops are never looked up: a user's home address is rightly listed.
    private let client: IPAddress?
    private var hosts: [HostName] = []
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
        hosts += view.links.filter { $0.source != .image }.compactMap(\.host)
        hosts += view.links.filter { $0.source == .image }.compactMap(\.host)
        for link in view.links where link.scheme == "mailto" {
            if let user = link.user, let host = link.host { addresses.append("\(user)@\(host.name)") }
        }
    }

    var forLocalLists: [ListSubject] {
        (client.map { [.host($0)] } ?? []) + Self.unique(hosts.map(\.name)).map { .domain($0) }
            + mailAddresses
    }

    func forDNSLists(skipping skipped: Set<Domain>) -> (subjects: [ListSubject], domainsLeftOut: Int) {
        let names = hosts.filter { !skipped.contains(Domain($0.name)) }.map(\.registrableDomain)
        let domains = Self.unique(names).filter { $0.contains(".") && !skipped.contains(Domain($0)) }
            .compactMap { ListSubject(domain: $0) }
        var subjects = Array(domains.prefix(Self.domainsMost) + mailAddresses.prefix(Self.addressesMost))
        if let client, client.isPubliclyDialable { subjects.insert(.host(client), at: 0) }
        return (subjects, max(0, domains.count - Self.domainsMost))
    }

    private var mailAddresses: [ListSubject] {
        Self.unique(addresses).filter { $0.contains("@") }.compactMap { ListSubject($0) }
    }

    private static func unique(_ texts: [String]) -> [String] {
        var seen: Set<String> = []
        return texts.filter { seen.insert($0).inserted }
    }
}
