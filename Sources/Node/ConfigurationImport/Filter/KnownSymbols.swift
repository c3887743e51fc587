/// The findings that test the same as a symbol of another filter.
///
/// The names are those of rspamd 3.4 and SpamAssassin 4.0. RCVD_IN_BRBL_LASTEXT exists only where a site has added it.
enum KnownSymbols {
    /// The shipped DNS lists that are off by default.
    static let listsOff = ["barracuda", "blocklist-de", "dnswl", "ebl", "spamcop", "validity"]

    /// Our lists by the names of rspamd's shipped rules in rbl.conf.
    static let rspamdLists = [
        "spamhaus": "zen", "mailspike": "mailspike", "senderscore": "validity", "dnswl": "dnswl",
        "blocklistde": "blocklist-de", "MSBL_EBL": "ebl", "SURBL_MULTI": "surbl", "URIBL_MULTI": "uribl",
        "DBL": "dbl", "SEM_URIBL_FRESH15_UNKNOWN": "sem-fresh",
    ]

    static let rspamd = [
        "R_SPF_FAIL": "spf.fail", "R_SPF_SOFTFAIL": "spf.softfail", "R_DKIM_REJECT": "dkim.fail",
        "DMARC_POLICY_ALLOW": "dmarc.pass", "DMARC_POLICY_REJECT": "dmarc.reject",
        "DMARC_POLICY_QUARANTINE": "dmarc.quarantine", "DMARC_POLICY_SOFTFAIL": "dmarc.fail",
        "AUTH_NA": "auth.none",
        "RBL_SPAMHAUS_SBL": "list.zen.sbl", "RBL_SPAMHAUS_CSS": "list.zen.css",
        "RBL_SPAMHAUS_XBL": "list.zen.xbl", "RBL_SPAMHAUS_PBL": "list.zen.pbl",
        "RBL_SPAMHAUS_DROP": "list.zen.drop", "DBL_SPAM": "list.dbl.spam", "DBL_PHISH": "list.dbl.phishing",
        "DBL_MALWARE": "list.dbl.malware", "DBL_ABUSE": "list.dbl.abused",
        "DBL_ABUSE_REDIR": "list.dbl.redirector",
        "ABUSE_SURBL": "list.surbl.abuse", "CRACKED_SURBL": "list.surbl.cracked",
        "MW_SURBL_MULTI": "list.surbl.malware", "PH_SURBL_MULTI": "list.surbl.phishing",
        "URIBL_BLACK": "list.uribl.black", "URIBL_GREY": "list.uribl.grey", "URIBL_RED": "list.uribl.red",
        "RBL_MAILSPIKE_VERYBAD": "list.mailspike.bad", "RWL_MAILSPIKE_VERYGOOD": "list.mailspike.good",
        "SEM_URIBL_FRESH15": "list.sem-fresh.new", "RBL_SENDERSCORE": "list.validity.bad",
        "RBL_BLOCKLISTDE": "list.blocklist-de.attacks", "MSBL_EBL": "list.ebl.fraud",
        "MSBL_EBL_GREY": "list.ebl.grey", "RCVD_IN_DNSWL_NONE": "list.dnswl.none",
        "RCVD_IN_DNSWL_LOW": "list.dnswl.low", "RCVD_IN_DNSWL_MED": "list.dnswl.medium",
        "RCVD_IN_DNSWL_HI": "list.dnswl.high",
        "HFILTER_HOSTNAME_UNKNOWN": "host.no-reverse-name", "RDNS_NONE": "host.no-reverse-name",
        "HFILTER_HELO_BAREIP": "helo.address", "HFILTER_HELO_NOT_FQDN": "helo.no-dot",
        "HFILTER_FROMHOST_NORES_A_OR_MX": "sender.no-mail-host",
        "HFILTER_RCPT_BOUNCEMOREONE": "bounce.several-recipients", "HFILTER_URL_ONLY": "link.only",
        "MISSING_DATE": "date.missing", "DATE_IN_FUTURE": "date.future", "DATE_IN_PAST": "date.past",
        "INVALID_DATE": "date.malformed", "MISSING_MID": "message-id.missing",
        "INVALID_MSGID": "message-id.malformed", "MISSING_SUBJECT": "subject.missing",
        "MISSING_TO": "to.missing", "MISSING_FROM": "from.no-address",
        "MISSING_MIME_VERSION": "mime.no-version", "R_UNDISC_RCPT": "to.undisclosed",
        "SUBJ_ALL_CAPS": "subject.capitals", "MIME_HTML_ONLY": "mime.html-only",
        "R_PARTS_DIFFER": "mime.alternatives-differ", "BROKEN_HEADERS": "header.broken",
        "MULTIPLE_UNIQUE_HEADERS": "header.repeated", "FAKE_REPLY": "subject.false-reply",
        "PHISHING": "link.shows-other",
    ]

    static let spamAssassin = [
        "SPF_FAIL": "spf.fail", "SPF_SOFTFAIL": "spf.softfail", "DKIM_INVALID": "dkim.fail",
        "DMARC_PASS": "dmarc.pass", "DMARC_REJECT": "dmarc.reject", "DMARC_QUAR": "dmarc.quarantine",
        "DMARC_NONE": "dmarc.fail",
        "RCVD_IN_SBL": "list.zen.sbl", "RCVD_IN_SBL_CSS": "list.zen.css", "RCVD_IN_XBL": "list.zen.xbl",
        "RCVD_IN_PBL": "list.zen.pbl", "URIBL_DBL_SPAM": "list.dbl.spam",
        "URIBL_DBL_PHISH": "list.dbl.phishing", "URIBL_DBL_MALWARE": "list.dbl.malware",
        "URIBL_DBL_ABUSE_SPAM": "list.dbl.abused", "URIBL_DBL_ABUSE_REDIR": "list.dbl.redirector",
        "URIBL_ABUSE_SURBL": "list.surbl.abuse", "URIBL_CR_SURBL": "list.surbl.cracked",
        "URIBL_MW_SURBL": "list.surbl.malware", "URIBL_PH_SURBL": "list.surbl.phishing",
        "URIBL_BLACK": "list.uribl.black", "URIBL_GREY": "list.uribl.grey", "URIBL_RED": "list.uribl.red",
        "RCVD_IN_MSPIKE_BL": "list.mailspike.bad", "RCVD_IN_MSPIKE_WL": "list.mailspike.good",
        "RCVD_IN_PSBL": "list.psbl.trap", "RCVD_IN_BL_SPAMCOP_NET": "list.spamcop.reported",
        "RCVD_IN_BRBL_LASTEXT": "list.barracuda.spam", "RCVD_IN_VALIDITY_RPBL": "list.validity.bad",
        "RCVD_IN_DNSWL_NONE": "list.dnswl.none", "RCVD_IN_DNSWL_LOW": "list.dnswl.low",
        "RCVD_IN_DNSWL_MED": "list.dnswl.medium", "RCVD_IN_DNSWL_HI": "list.dnswl.high",
        "RDNS_NONE": "host.no-reverse-name", "RDNS_DYNAMIC": "host.dynamic",
        "HELO_DYNAMIC_IPADDR": "helo.dynamic", "HELO_NO_DOMAIN": "helo.no-dot",
        "HELO_LOCALHOST": "helo.localhost", "FSL_HELO_BARE_IP_1": "helo.address",
        "NO_DNS_FOR_FROM": "sender.no-mail-host",
        "MISSING_DATE": "date.missing", "INVALID_DATE": "date.malformed",
        "INVALID_DATE_TZ_ABSURD": "date.impossible-zone", "DATE_IN_FUTURE_12_24": "date.future",
        "DATE_IN_PAST_96_XX": "date.past", "MISSING_MID": "message-id.missing",
        "INVALID_MSGID": "message-id.malformed", "MISSING_SUBJECT": "subject.missing",
        "MISSING_HEADERS": "to.missing", "MISSING_FROM": "from.no-address",
        "SUBJ_ALL_CAPS": "subject.capitals", "MIME_HTML_ONLY": "mime.html-only",
        "MPART_ALT_DIFF": "mime.alternatives-differ", "EMPTY_MESSAGE": "mime.empty",
        "NORMAL_HTTP_TO_IP": "link.address", "WEIRD_PORT": "link.port",
    ]
}
