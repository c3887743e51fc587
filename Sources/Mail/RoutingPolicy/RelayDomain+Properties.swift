package import MailValues

/// `Fields` documents these properties. A collection has `_modify`, so that it changes in place.
extension RelayDomain {
    package var pattern: String {
        get { shared.value.pattern }
        set { shared.value.pattern = newValue }
    }
    package var owner: MailOwner {
        get { shared.value.owner }
        set { shared.value.owner = newValue }
    }
    package var recipients: RecipientDirectory? {
        get { shared.value.recipients }
        set { shared.value.recipients = newValue }
    }
    package var source: RecipientSource? {
        get { shared.value.source }
        set { shared.value.source = newValue }
    }
    package var aliases: [Mailbox: [AddressTarget]] {
        get { shared.value.aliases }
        _modify { yield &shared.value.aliases }
    }
    package var aliasOf: Domain? {
        get { shared.value.aliasOf }
        set { shared.value.aliasOf = newValue }
    }
    package var catchAll: [Mailbox] {
        get { shared.value.catchAll }
        _modify { yield &shared.value.catchAll }
    }
    package var route: Route? {
        get { shared.value.route }
        set { shared.value.route = newValue }
    }
    package var addressRoutes: [String: Route] {
        get { shared.value.addressRoutes }
        _modify { yield &shared.value.addressRoutes }
    }
    package var pool: String? {
        get { shared.value.pool }
        set { shared.value.pool = newValue }
    }
    package var tagAt: Double? {
        get { shared.value.tagAt }
        set { shared.value.tagAt = newValue }
    }
    package var quarantineAt: Double? {
        get { shared.value.quarantineAt }
        set { shared.value.quarantineAt = newValue }
    }
    package var rejectAt: Double? {
        get { shared.value.rejectAt }
        set { shared.value.rejectAt = newValue }
    }
    package var wantsDigest: Bool {
        get { shared.value.wantsDigest }
        set { shared.value.wantsDigest = newValue }
    }
    package var language: String? {
        get { shared.value.language }
        set { shared.value.language = newValue }
    }
    package var isProved: Bool {
        get { shared.value.isProved }
        set { shared.value.isProved = newValue }
    }
    package var keyClients: KeyClients? {
        get { shared.value.keyClients }
        set { shared.value.keyClients = newValue }
    }
}
