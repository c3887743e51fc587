/// Why the parameters that the import does not read are not taken over.
enum PostfixRemarks {
    /// Each line has patterns for names, and the reason. The first match counts. After `!`, mail flows differently
    /// without the parameter, so the operator must act.
    private static let table = """
        *_milters|!add each milter to `milters`; see runbooks/neighbours.md
        smtpd_milter_maps|!Chappe chooses milters by their `directions` and `listeners`, not by the client's address
        milter_default_action milter_*_timeout|each entry of `milters` has its own `timeout` and `on-failure`
        milter_header_checks|!Chappe does not check the headers that a milter adds
        milter_*|Chappe negotiates the protocol with each milter, and sends a fixed set of macros
        content_filter smtpd_proxy_filter|!Chappe passes no mail through an SMTP filter; use `filter` or `milters`
        receive_override_options|Chappe passes no mail through an SMTP filter
        *header_checks *body_checks|!Chappe does not change or check mail with such tables; see `filter.rules`
        smtp_generic_maps|!Chappe rewrites addresses when it accepts a message; see `rewrite.senders`
        propagate_unmatched_extensions|!Chappe always keeps the extension of a rewritten address
        append_* myorigin *_rewrite_*|Chappe completes a name without a domain with `hostname`
        *canonical_classes masquerade_* *_bcc_maps *sender_dependent_*|there are no entries that it applies to
        address_verify_*_transport address_verify_*_maps address_verify_relayhost|!write `recipients: {verify: HOST:PORT}`
        address_verify_* unverified_*|`recipients: verify` has its own cache and replies; see runbooks/directories.md
        smtpd_policy_service_*|each entry of `policy-services` has its own settings
        smtp_fallback_relay fallback_relay|!Chappe has no fallback; a route can list several smarthosts
        relay_clientcerts|!list the SHA-256 fingerprints in `relay.client-certificates`
        smtpd_sender_login_maps|!give each account its senders with `chappe account add --sender`
        defer_transports|!Chappe does not defer by transport; see `hold` of a listener
        relocated_maps|!write a route with `refuse` for a domain that has moved
        tls_server_sni_maps|!add the certificates to `tls.certificates`
        *_upstream_proxy_*|set `proxy-protocol-from` of a listener
        smtpd_authorized_xclient_hosts|!set `xclient-from` of a listener
        proxy_interfaces|!list the addresses in `delivery.own-addresses`
        smtpd_sasl_* broken_sasl_auth_clients|see `authentication`
        smtp_sasl_*|Chappe chooses the login mechanism itself, and sends a password only with TLS
        smtpd_tls_auth_only|Chappe offers a login only with TLS, unless `allow-clear-authentication` is set
        smtp_tls_CA*|Chappe uses the system's CA store, or `tls.server-authorities`
        smtpd_tls_CA*|put intermediates in the certificate's file; for client certificates see `tls.client-authorities`
        *_tls_* tls_*|Chappe chooses protocols, ciphers and session caches itself; see `min-tls` of a listener
        smtpd_banner mail_name|Chappe greets with `hostname` and the `greeting` of the listener
        recipient_delimiter|Chappe always treats `user+tag` as `user`, and knows no other delimiter
        mynetworks_style|Postfix ignores it if mynetworks is set
        alias_maps|its tables have no entries
        virtual_maps|it is read as the default of virtual_alias_maps
        alias_database|Chappe needs no alias database
        mailbox_* home_mailbox mail_spool_* virtual_* local_* luser_relay biff forward_* fallback_transport*|Chappe has no mailboxes
        *_directory *_path mail_owner setgid_group default_privs *_database_type|it describes the installation of Postfix
        debug* syslog_* maillog_* notify_classes|Chappe writes its own event log; see `events`
        postscreen_*|Chappe has its own checks of new clients; see `gate`
        smtpd_client_*_limit smtpd_client_*_exceptions anvil_* smtpd_soft_error_limit smtpd_error_sleep_time|Chappe limits clients by their reputation; see `gate` and `limits`
        *_reject_code soft_bounce|Chappe's reply codes are fixed
        smtpd_helo_required disable_vrfy_command strict_* smtpd_delay_reject smtpd_forbid_*|Chappe's handling of SMTP commands has no such switch
        compatibility_level parent_domain_matches_subdomains smtpd_restriction_classes|it only affects how the import reads other settings
        """

    private static let rows: [(patterns: [Substring], reason: Substring)] = table.split(separator: "\n").map {
        line in
        let parts = line.split(separator: "|")
        return (parts[0].split(separator: " "), parts[1])
    }

    static func remark(on name: String, routeHosts: [String]) -> (reason: String, needsAction: Bool)? {
        if matches("*_rate_delay", name) { return (rateAdvice(routeHosts), true) }
        guard let reason = rows.first(where: { $0.patterns.contains { matches($0, name) } })?.reason else {
            return nil
        }
        return (String(reason.drop { $0 == "!" }), reason.first == "!")
    }

    private static func rateAdvice(_ routeHosts: [String]) -> String {
        routeHosts.isEmpty
            ? "write a rate in `pace.limits` with the key `default`"
            : "write a rate in `pace.limits` with the route's host as the key (\(routeHosts.shown)); "
                + "the key `default` applies only to MX hosts"
    }

    /// A pattern has one `*`, or one at each end, or none.
    private static func matches(_ pattern: Substring, _ name: String) -> Bool {
        let parts = pattern.split(separator: "*", omittingEmptySubsequences: false)
        switch parts.count {
        case 1: return name == pattern
        case 2: return name.hasPrefix(parts[0]) && name.hasSuffix(parts[1])
        default: return name.utf8.contains(parts[1].utf8)
        }
    }
}
