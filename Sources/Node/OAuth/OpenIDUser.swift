import MailValues

/// What a provider states about a user that has logged in.
package struct OpenIDUser: Sendable, Equatable {
    static let clockSkewSeconds = 120.0

    let issuer: String
    package let subject: String
    private(set) var verifiedAddress: String?
    private(set) var groups: [String] = []
    private(set) var hasAddress = false
    /// Entra sends a reference in place of a long list of groups.
    private(set) var hasOmittedClaims = false
    private var loginName: String?

    /// For the page and the event log.
    package var name: String { (verifiedAddress ?? loginName ?? subject).printable(limit: 128) }

    /// Checks an ID token (OpenID Connect Core §3.1.3.7).
    ///
    /// It must have come straight from the token endpoint: the check of that server's certificate then replaces the
    /// check of the signature (step 6).
    init(idToken: String, _ settings: OpenIDSettings, nonce: String, now: Timestamp) throws(OAuthFailure) {
        guard let claims = JSONObject(claimsOf: idToken), let subject = claims["sub"], !subject.isEmpty else {
            throw OAuthFailure("the answer contains no valid ID token")
        }
        guard claims["iss"] == settings.issuer else { throw OAuthFailure("the ID token has another issuer") }
        let client = settings.client.id
        guard claims.list("aud").contains(client), (claims["azp"] ?? claims["aud"]) == client else {
            throw OAuthFailure("the ID token is for another client")
        }
        guard claims["nonce"] == nonce else { throw OAuthFailure("the ID token is for another login") }
        guard let end = claims.number("exp"), end + Self.clockSkewSeconds > Double(now.milliseconds) / 1000
        else {
            throw OAuthFailure("the ID token has expired; check the clocks of the node and the provider")
        }
        (issuer, self.subject) = (settings.issuer, subject)
        add(claims, settings)
    }

    /// Claims about another subject are ignored (OpenID Connect Core §5.3.2).
    mutating func add(_ claims: JSONObject, _ settings: OpenIDSettings) {
        guard claims["sub"] == subject else { return }
        // Only ASCII, because the lower case of some other letters is an ASCII letter.
        if let address = claims.token("email")?.lowercased() {
            // Entra's `xms_edov` means that the user's organisation has proved the address's domain.
            let isVerified = ["true", "1"].contains(claims["email_verified"] ?? claims["xms_edov"])
            if isVerified { verifiedAddress = address }
            hasAddress = true
        }
        if claims.has("_claim_names") || claims.has("hasgroups") { hasOmittedClaims = true }
        loginName = loginName ?? claims["preferred_username"]
        groups += claims.list(settings.groupsClaim)
    }
}
