import HTTPClient
import MailValues
import RoutingPolicy
import TransportSecurity

/// A provider's own service, which answers a GET request with 200 or 404.
struct HTTPRecipients: RecipientServer {
    static let requestsMost = 16
    private static let answerOctetsLongest = 1 << 20

    let url: String
    let token: String?
    let timeout: Duration
    let send: @Sendable (HTTPCall) async throws -> WebAnswer

    /// Only the host, because the rest may contain a secret.
    var name: String { String(url.split(whereSeparator: "/?".contains).dropFirst().first ?? "") }

    func ask(_ address: LookupAddress) async -> ServerAnswer {
        // In a path, these would name another resource.
        guard !["", ".", ".."].contains(address.name) else { return .exists(false) }
        // An escaped value has upper case after each `%`, so it contains no placeholder.
        let url = address.placeholders.reduce(url) {
            $0.replacing("%\($1.key)", with: $1.value.percentEncoded)
        }
        var call = HTTPCall(url, timeout: timeout, answerOctetsLongest: Self.answerOctetsLongest)
        if let token { call.fields = [("Authorization", "Bearer \(token)")] }
        do {
            switch try await send(call).status {
            case 200, 204: return .exists(true)
            case 404, 410: return .exists(false)
            case let status: return .unclear("HTTP status \(status)")
            }
        } catch { return .failed("\(error)") }
    }
}
