import AdminProtocol
import CustomerObjects
import HTTPServing
import HTTPTypes
import MailValues
import NodeConfiguration
import SMTPProtocol
import SMTPTransport

/// The sender of one request, with what a proxy says about it.
struct Visitor {
    let console: WebConsole
    let lane: any Lane
    let isSecure: Bool
    private(set) var facts: ConnectionFacts
    private(set) var token: String?
    /// Of a login that has begun at the OpenID provider.
    private(set) var ticket: String?
    /// The role is looked up for each request, so a reload applies at once.
    private(set) var user: Caller?
    /// The request has an API token that this node does not know.
    private(set) var hasUnknownToken = false
    private(set) var hasSuspendedToken = false

    init(_ fields: HTTPFields, on stream: any ClientStream, of console: WebConsole) async {
        (self.console, lane, facts) = (console, stream.lane, stream.facts)
        let settings = console.settings
        let isProxy = settings.proxies.contains(facts.client)
        isSecure = facts.tls != nil || isProxy && fields["x-forwarded-proto"] != "http"
        if isProxy {
            facts.client = fields["x-forwarded-for"].flatMap(Self.client) ?? ConnectionFacts.unknownClient
            // The proxy's certificate is not the user's.
            facts.tls?.forgetPeer()
        }
        let cookies = fields[.cookie]?.split { $0 == ";" || $0 == " " } ?? []
        func cookie(_ name: String) -> String? {
            cookies.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
        }
        (token, ticket) = (cookie(cookieName), cookie(ticketName))
        // A proxy may ask for a password of its own, so other schemes are ignored.
        let words = fields[.authorization]?.split(separator: " ") ?? []
        if token == nil, words.count == 2, words[0].lowercased() == "bearer" {
            user = console.logins.customers.caller(token: String(words[1]))
            hasUnknownToken = user == nil
            hasSuspendedToken = user == nil && console.logins.customers.isSuspended(token: String(words[1]))
        }
        if let token {
            user = await console.logins.user(for: token, facts: facts, settings, now: console.clock())
        }
        if user == nil, let name = facts.tls?.peerFingerprint.flatMap({ settings.certificates[$0] }) {
            user = settings.roles[name].map { Caller(login: name, role: $0) }
        }
    }

    /// Browsers share cookies between the ports of one host.
    var cookieName: String { "chappe-\(facts.localPort)" }
    var ticketName: String { cookieName + "-oidc" }

    /// The last entry of X-Forwarded-For. The nearest proxy wrote it; a client can forge the others.
    private static func client(in list: String) -> IPAddress? {
        guard let last = list.split(whereSeparator: { $0 == "," || $0 == " " }).last else { return nil }
        // Some proxies add the port: 192.0.2.1:4000, [2001:db8::1]:4000.
        if last.hasPrefix("[") { return IPAddress(last.dropFirst().prefix { $0 != "]" }) }
        return IPAddress(
            last.contains(".") && last.count { $0 == ":" } == 1 ? last.prefix { $0 != ":" } : last)
    }
}
