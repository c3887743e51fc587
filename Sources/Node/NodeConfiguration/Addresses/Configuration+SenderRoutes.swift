import Cryptography
import MailValues
import RoutingPolicy
import Yams

extension Configuration {
    static var senderRoutesSection: Setting<Self> {
        let example = """
            #shop:
            #  senders: [orders@example.org, shop.example]
            #  accounts: []
            #  listeners: []
            #  route: {smarthost: "smtp.partner.example:587", tls: verify, credentials: partner}
            """
        return Setting(
            custom: "sender-routes",
            """
            Next hop by account, envelope sender or listener; the first of these that matches decides. `senders` counts \
            only for clients that may relay. `route` replaces `routes.default`, so domains with a route keep it. To \
            change those too, add `routes` to the entry.
            """, showing: [.yaml(example)]
        ) { top, name, configuration in
            let table = top.section(name)
            var owners: [String: String] = [:]
            for (name, _) in table.keys(.shortName) {
                let section = table.section(name)
                configuration.readUsers(ofRoute: name, section, &owners)
                configuration.relay.routes.senderRoutes[name] = configuration.senderRoute(section)
                section.finish()
            }
        }
    }

    /// It runs after `listeners` is read.
    static var senderRoutesCheck: Setting<Self> {
        Setting(step: { top, configuration in
            let names = configuration.listeners.map(\.name)
            for (name, route) in configuration.relay.routeChoice.listeners where !names.contains(name) {
                let path = "sender-routes.\(route).listeners"
                top.problems.error(
                    at: top.problems.places[path] ?? .file,
                    "`\(path)` expects one of the listeners \(names.joined(separator: ", ")), not `\(name)`")
            }
        })
    }

    private func senderRoute(_ section: Section) -> SenderRoute {
        var result = SenderRoute()
        result.defaultRoute = section.node("route").flatMap {
            section.reader.route($0, name: section.path + ".route", self)
        }
        let routes = section.section("routes")
        for (name, place, node) in routes.freeEntries() {
            if name == "default" { routes.error(name, "is not used here; write `route` beside `routes`") }
            guard let pattern = routes.key(name, at: place, .domainPattern),
                let route = section.reader.route(node, name: "\(routes.path).\(name)", self)
            else { continue }
            result.routes.insert(route, for: pattern)
        }
        return result
    }

    private mutating func readUsers(
        ofRoute name: String, _ section: Section, _ owners: inout [String: String]
    ) {
        func values<Value>(_ setting: String, _ kind: SettingKind<Value>) -> [Value] {
            let values = section.values(setting, kind)
            for value in values {
                guard let other = owners.updateValue(name, forKey: "\(setting) \(value)") else { continue }
                section.error(
                    setting, "names `\(value)`, which is already in the route `\(other)`; remove one")
            }
            return values
        }
        let account = SettingKind<String>("the name of an account") { PreparedName($0)?.text }
        for key in values("senders", .addressKey) { relay.routeChoice.senders.insert(name, for: key) }
        for each in values("accounts", account) { relay.routeChoice.accounts[each] = name }
        for each in values("listeners", .shortName) { relay.routeChoice.listeners[each] = name }
        if !["senders", "accounts", "listeners"].contains(where: section.has) {
            section.warning(
                "senders", "is missing, so no new mail takes this route; set it, `accounts` or `listeners`")
        }
    }
}
