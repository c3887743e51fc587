import FilterValues
import MessageAnalysis

/// Finds senders and links that pose as our people, our domains or a well-known brand.
enum ImpersonationRules {
    /// The most link hosts of one message that are compared with the protected domains.
    static let linkHostsMost = 20

    static let all: [Rule] = [
        // Customers share names with our people. `impersonation.second-sign` adds the points that tag a message.
        Rule(
            "impersonation.person", 1.5, "An outside address has the name of one of our people",
            cause: "sender-name",
            silencedBy: [.ownClient, .mailingList]
        ) {
            guard $0.own.hasPeople, let author = $0.author, author.host.map($0.own.owns) != true else {
                return nil
            }
            // Services for shared documents and code send notices in their users' names.
            if $0.circumstances.contains(.authenticated), author.host.map($0.brands.owns) == true {
                return nil
            }
            return $0.own.isImpersonated(nameWords: $0.nameWords, address: author.address)
                ? author.shown : nil
        },
        Rule(
            "impersonation.domain", 3.5, "The domain in From or Reply-To looks like ours",
            cause: "look-alike",
            silencedBy: .ownClient
        ) {
            $0.author?.host.flatMap($0.own.imitation) ?? $0.replyTo?.host.flatMap($0.own.imitation)
        },
        Rule(
            "impersonation.link", 2.5, "The domain of a link looks like ours", cause: "look-alike",
            silencedBy: .ownClient
        ) {
            $0.linkHosts.prefix(linkHostsMost).compactMap($0.own.imitation).first
        },
        Rule(
            "impersonation.brand-domain", 3.5, "The domain in From looks like that of a brand",
            cause: "look-alike", silencedBy: .ownClient
        ) {
            $0.author?.host.flatMap($0.brands.imitation)
        },
        Rule(
            "impersonation.brand-link", 2.5, "The domain of a link looks like that of a brand",
            cause: "look-alike"
        ) {
            $0.linkHosts.prefix(linkHostsMost).compactMap($0.brands.imitation).first
        },
        Rule("_brand.is-author") { $0.author?.host.map($0.brands.owns) == true ? $0.authorDomain : nil },
        Rule("_brand.in-name") {
            $0.brands.foreignBrand(in: $0.nameWords, host: $0.author?.host) == nil ? nil : $0.author?.shown
        },
        Rule("_brand.in-address") {
            guard let author = $0.author else { return nil }
            let brand = $0.brands.foreignBrand(in: Skeleton.words(of: author.address), host: author.host)
            return brand == nil ? nil : author.address
        },
        Rule("_brand.in-link") { message in
            message.linkHosts.prefix(linkHostsMost).first {
                !message.brands.owns($0)
                    && message.brands.foreignBrand(in: Skeleton.words(of: $0.name), host: $0) != nil
            }?.name
        },
        Rule("_brand.is-name") { $0.brands.foreignBrand(in: [$0.nameWords.joined()], host: $0.author?.host) },
        Rule("_brand.in-subject") {
            $0.brands.foreignBrand(in: Skeleton.words(of: $0.view.subject ?? ""), host: $0.author?.host)
        },
    ]
}
