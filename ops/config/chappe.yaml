# Configuration of a Chappe node. This file shows every setting with its default.
#
# To begin, set `hostname`, `postmaster` and `relay.domains`. Then run `chappe config check` and `systemctl enable --now
# chappe`.
#
# Only `hostname`, `postmaster` and `listeners` are required. `#name: value`, with no space after the `#`, is an example of
# a setting that is not set by default. Durations: ms, s, m, h, d, w (`1d12h`). Sizes: B, KiB, MiB, GiB, TiB. Relative paths
# start at this file's directory. After a change:
#
# - `chappe config check` reports each error with line and column, also in the files that this one refers to. If root runs
# it, it reads them with the permissions of `user`.
# - `chappe config show` prints all effective settings; with --changed, only those that differ from the defaults.
# - `chappe reload` applies the whole file. If a changed setting needs a restart, it names the setting and applies nothing.
#
# These changes need a restart: `data-directory`, `user`, `group`, `event-loops`, `dns`, `queue`, `admin`, `cluster`,
# `events`; adding or removing a listener, or changing its `name`, `address`, `tls` or `proxy-protocol-from`;
# `limits.octets-in-flight`, `tls.server-authorities`, `delivery.connect-timeout`, `delivery.concurrency.opening-*`; turning
# SCRAM-SHA-256-PLUS on or off.

# DNS name of this node, used in the SMTP greeting, in Received headers and in bounces. Required.
hostname: mx.example.org

# Address that receives mail for postmaster at this node and at each relay domain. Required.
postmaster: postmaster@example.org

# Directory for the queue and the node's keys. It belongs to `user`, and other users cannot read it.
data-directory: /var/lib/chappe

# User and group that the node switches to after binding its ports. If the user cannot read this file and all files that it
# refers to, the node does not start, because a reload would fail.
user: chappe
group: chappe

# Number of threads for sessions and deliveries. Default: one for each CPU.
#event-loops: 4

# SMTP listeners. `kind` sets what clients may do, and the defaults of the other settings:
# - mx: mail from the internet for `relay.domains`;
# - submission: mail from users who log in (RFC 6409); offers AUTH and requires TLS;
# - inside: mail from your own machines, listed in `relay.networks`.
listeners:
  - name: mx                     # name in logs; default: the kind
    kind: mx
    address: ["0.0.0.0:25", "[::]:25"]   # one or several; IPv6 addresses need quotes
    #tls: starttls               # none, starttls or implicit; default: starttls if there is a certificate
    require-tls: false           # refuse mail without TLS; default: true for submission and implicit TLS
    min-tls: "1.2"               # oldest TLS version: 1.0 (only on `inside` listeners), 1.2 or 1.3
    authentication: false        # offer AUTH; default: only for submission
    allow-clear-authentication: false    # allow AUTH without TLS (only on `inside` listeners)
    client-certificates: false   # request a client certificate; default: true if `relay` lists any, except for mx
    proxy-protocol-from: []      # addresses of load balancers; their connections must start with a PROXY header
    xclient-from: []             # addresses of proxies that may send XCLIENT; its LOGIN counts as a login. A proxy must
                                 # send the client's address (ADDR). Until then, the client could send XCLIENT itself
    dsn: false                   # let senders request delivery status notifications (RFC 3461); default: true except for mx
    # Addresses that an account may use in the From header: own (only its allowed senders), sender (any, if Sender,
    # Resent-Sender or Resent-From is its own) or any. MAIL FROM must always be one of its allowed senders.
    authors: own
    # Messages with a bare CR or LF: repair (each becomes CRLF) or refuse. With repair, an `inside` listener also accepts
    # commands that end in LF.
    line-endings: repair
    early-talkers: refuse        # clients that send before the greeting: refuse or allow
    reverse-lookup: true         # look up the client's host name for the Received header; default: only for mx
    hold: false                  # hold every accepted message until `chappe queue release`
    # Action for clients and accounts with a bad reputation (see `gate`): off (no checks, no counting), note (only record
    # it), slow (delay replies) or refuse. `chappe host block` applies with every value except off.
    reputation: slow             # default: slow for mx, note for the others
    # Action for messages of a known spam campaign (see `chappe campaign`):
    # - off: do not check;
    # - note: only record it, but hold the message if the operator added the campaign;
    # - hold: accept the message and hold it;
    # - reject: refuse the message, but hold it if only one other node reported the campaign.
    verdicts: reject
    greeting: ESMTP              # text after the host name in the greeting
    limits: {}                   # per-session `limits` (see below) that differ for this listener

  - name: inside
    kind: inside
    address: 127.0.0.1:2525

  # Listeners for users' mail clients. Both need a certificate; see `tls`.
  #- name: submission
  #  kind: submission
  #  address: ["0.0.0.0:587", "[::]:587"]
  #  tls: starttls
  #- name: submissions
  #  kind: submission
  #  address: ["0.0.0.0:465", "[::]:465"]
  #  tls: implicit

tls:
  # Server certificates in PEM format, each followed by its intermediates. The key file must have mode 0600 or stricter. The
  # node uses the certificate that matches the name that the client requests (SNI), or else the first one. Each reload reads
  # the files again.
  #certificates:
  #  - certificate: tls/mx.example.org.crt
  #    key: tls/mx.example.org.key
  # Let's Encrypt: only root can read certbot's `live` directory, so copy the files after each renewal. Put this command
  # in /etc/letsencrypt/renewal-hooks/deploy/chappe, below `#!/bin/sh`, and give that file mode 0755:
  # install -o chappe -m 600 "$RENEWED_LINEAGE/fullchain.pem" /etc/chappe/tls/mx.example.org.crt &&
  # install -o chappe -m 600 "$RENEWED_LINEAGE/privkey.pem" /etc/chappe/tls/mx.example.org.key &&
  # chappe reload
  #
  # CA certificates (PEM) for verifying client certificates. Default: none.
  #client-authorities: tls/clients.pem
  # CA certificates (PEM) for verifying next hops with `tls: verify`. Default: the system's CA store.
  #server-authorities: tls/servers.pem

authentication:
  # Account file, written by `chappe account add`; mode 0600. Default: no accounts.
  accounts: accounts
  # SASL mechanisms, in the order offered. PLAIN and LOGIN need TLS; EXTERNAL needs a client certificate.
  mechanisms: [SCRAM-SHA-256-PLUS, SCRAM-SHA-256, EXTERNAL, PLAIN, LOGIN]

limits:
  # Limits for the whole node.
  sessions: 20000                # concurrent sessions
  sessions-per-network: 50       # concurrent sessions from one IPv4 /24 or IPv6 /64; `relay.networks` are exempt
  octets-in-flight: 256MiB       # memory for messages being received; at the limit, the node pauses reading
  hops: 100                      # number of Received headers at which a message is refused as a mail loop
  # Limits per session. A listener's `limits` can override each of them.
  message-size: 50MiB            # largest message, announced as SIZE; at least 64KiB
  recipients: 1000               # recipients per message; at least 100
  recipients-of-reports: 1000    # recipients per message with a null sender, if lower than `recipients`
  transactions: unlimited        # messages per session
  header-size: 256KiB            # largest message header; at most 256KiB
  line-length: 1MiB              # longest line in a message; the standard allows 998B, but real mail has longer lines
  command-line: 512B             # longest SMTP command, not counting the extra length that extensions allow
  authentication-line: 12KiB     # longest line in an AUTH exchange
  errors: 20                     # 5xx replies since the last accepted message; then the session ends with 421
  junk-commands: 100             # the same for commands such as NOOP, RSET and VRFY
  command-timeout: 5m            # wait for the next command; RFC 5321 asks for at least 5m
  content-timeout: 5m            # wait for more data within a message
  message-timeout: 1h            # time to receive a whole message
  handshake-timeout: 1m          # time for the TLS handshake
  answer-timeout: 9m             # time for the node to reply, then a temporary error; a disk write that has begun is awaited
  session-timeout: 4h            # longest session; a running transaction may finish
  drain-timeout: 5s              # during shutdown: wait for the next command or for more message data

# Reputation checks of clients. They use this node's counters, reports from other nodes and the operator's blocks. The
# `reputation` setting of each listener selects the action.
gate:
  # Networks that are never delayed or blocked, even by `chappe host block`. Default: loopback and `relay.networks`.
  #protected: [10.0.0.0/8]
  follow: true                   # also act against a host that two other nodes report
  delay: 5s                      # delay of replies to a client with a bad reputation
  waiting: 256                   # replies that may be delayed at the same time; further such clients get 421

# Relay permissions. The node refuses mail that neither this section nor a login allows.
relay:
  # Client networks that may send to any recipient. Default: none. If loopback is not listed, `inside` listeners refuse mail
  # from cron and other local programs.
  networks: [127.0.0.1, "::1"]

  # Provider networks that you share with other customers, such as Microsoft 365. The node relays their mail only if the
  # envelope sender and the From header have the listed domains, and the given header has the given value. It refuses other
  # mail at the end of DATA.
  #shared-networks:
  #  - name: office-cloud
  #    networks: [192.0.2.0/24]
  #    mail-from-domains: [example.org]
  #    from-domains: [example.org]         # every author in From
  #    header:
  #      name: X-OriginatorOrg
  #      value: example.org

  # Client certificates that may send to any recipient: by SHA-256 fingerprint, or by name if the certificate is signed by a
  # CA in `tls.client-authorities`.
  client-certificates:
    fingerprints: []
    names: []

  # Domains for which the node accepts mail from any client. `.example.org` means all subdomains.
  # - recipients: a list (`user` or `user@domain`), `file:` with one recipient per line, or `any`. The file may also be an
  # Active Directory export or a table with a column of addresses. `any` also accepts mail for recipients that do not exist;
  # the bounces go to forged senders.
  # - route: the next hop, written as in `routes`. Default: the matching entry of `routes`.
  # Mail for postmaster and abuse is always accepted. `user+tag` counts as `user`.
  domains:
    example.org:
      recipients: [anna, bob]
      route:
        smarthost: 10.0.0.25:25
    #lists.example.org:
    #  recipients: {file: recipients/lists.example.org}
    #  route:
    #    lmtp: 127.0.0.1:24

  # Address that receives mail for abuse at each relay domain. Default: `postmaster`.
  #abuse: abuse@example.org

  # IP addresses of this node, for recipients such as postmaster@[192.0.2.1].
  own-addresses: []

# Forwarding for local names: addresses at `hostname`, and names without a domain, such as `root` in mail from cron. The
# node has no mailboxes. Each value is one or several addresses or other aliases.
# - Without an alias, mail for root goes to `postmaster`. For postmaster and abuse, set `postmaster` and `relay.abuse`.
# - `*` matches all other names, but only for clients that may relay. Without it, such mail is refused with 550.
# If `hostname` is in `relay.domains`, the recipients listed there need no alias.
aliases:
  #root: admin@example.org
  #backup: [root, storage@example.org]
  #"*": postmaster@example.org

# File with more aliases in sendmail format, or none. `aliases` takes precedence. The default file need not exist. Targets
# that are commands, files or `:include:` are ignored, and `chappe config check` lists them.
aliases-file: /etc/aliases

# Next hop by recipient domain. `.example.net` means all subdomains; `default` applies to all other domains.
# - mx: deliver to the domain's MX hosts;
# - smarthost: deliver to one or several `host:port`, tried in order;
# - lmtp: the same with LMTP (RFC 2033);
# - refuse: refuse the recipient with this text.
routes:
  default: mx
  #partner.example:
  #  smarthost: [relay1.partner.example:587, relay2.partner.example:587]
  #  shuffle: false             # try the hosts in random order
  #  tls: verify                # none, may (default), require or verify; see `delivery.tls`
  #  implicit-tls: false        # connect with TLS instead of using STARTTLS (port 465)
  #  credentials: partner       # log in with this entry of `credentials`
  #  allow-clear-credentials: false       # with `tls: none`: allow sending the password unencrypted
  #old.example:
  #  refuse: This domain has moved to new.example

# Logins for smarthosts, which routes refer to by name. The file contains only the password; mode 0600.
#credentials:
#  partner:
#    user: example.org
#    password-file: secrets/partner

delivery:
  # Name that the node sends in EHLO. Default: `hostname`.
  #hello-name: out.example.org
  # Source addresses of outgoing connections. Default: chosen by the system.
  #source-v4: 192.0.2.1
  #source-v6: 2001:db8::1
  address-families: v4-first     # IP versions to use: v4-first, v6-first, v4-only or v6-only
  port: 25                       # port to connect to on MX hosts
  connect-timeout: 30s           # time to establish a TCP connection
  # Other host names and IP addresses of this node. The node recognizes them in MX records, to avoid mail loops.
  own-names: []
  own-addresses: []
  retry:
    first: 5m                    # wait after the first failed attempt; doubles after each further one
    longest: 1h                  # longest wait between attempts
    jitter: 0.2                  # each wait varies randomly by up to this fraction
    lifetime: 5d                 # time in the queue after which a message is bounced
    lifetime-of-reports: 2d      # time after which the node stops trying to deliver a bounce
    delay-notice: 4h             # time after which the sender gets a delay warning, or never
  concurrency:
    connections: 2000            # outgoing connections to responsive destinations, in total
    per-site: 20                 # connections to one site (a set of MX hosts)
    per-provider: 100            # connections to all sites of one provider; see `providers`
    per-route: 50                # connections to one smarthost or LMTP server
    first: 2                     # initial connection limit of a site; each success adds one
    messages-per-connection: 1000        # messages sent before a connection is closed; 0: unlimited
    recipients-per-transaction: 1000 # further recipients are sent in another transaction
    idle-reuse: 10s              # how long an idle connection stays open for the next message
    # Connection attempts to new and to unreachable sites have separate limits, so that they do not delay other mail. An
    # attempt counts as slow after 2 seconds.
    opening-unknown: 500         # concurrent attempts to new sites, not counting slow ones
    opening-newest: 50           # extra attempts for the most recently queued sites, if `opening-unknown` is used up
    opening-slow: 1500           # concurrent slow attempts to new sites
    opening-probes: 100          # concurrent attempts to sites that were unreachable, not counting slow ones
    opening-probes-slow: 500     # concurrent slow attempts to sites that were unreachable
    patience: 75s                # time to open an SMTP session, including the greeting; five times as long after a failure
    dead-site-rest-first: 1m     # wait before an unreachable site is tried again; doubles after each failure
    dead-route-rest-first: 1s    # the same for an unreachable smarthost or LMTP server
    dead-site-rest-longest: 15m  # upper limit for both waits
  # TLS to MX hosts, by recipient domain: none (never), may (if the host offers it), require (always, with any certificate)
  # or verify (always, with a valid certificate).
  tls:
    default: may
  # Maps suffixes of MX host names to providers. The sites of one provider share the `per-provider` limit. Default: none.
  providers:
    mail.protection.outlook.com: microsoft
    google.com: google
    yahoodns.net: yahoo
  # Action for 8-bit mail if the next hop lacks 8BITMIME, by recipient domain: as-it-is (send it unchanged) or bounce.
  eight-bit:
    default: as-it-is
  double-bounces-to: nobody      # address that receives undeliverable bounces; the word nobody discards them
  return-message-up-to: 64KiB    # largest message that a bounce includes in full, if the sender requested that

dns:
  # Resolvers to forward queries to. If empty, the node resolves names itself. In both cases it validates DNSSEC itself, so
  # the resolvers must support DNSSEC.
  forward: []
  # Internal zones and their name servers.
  #stub-zones:
  #  corp.example: ["10.0.0.53"]
  # Fixed addresses for host names, used instead of DNS.
  #hosts:
  #  relay.corp.example: 10.0.0.25
  # File with the DNSSEC root key (Debian package dns-root-data), or none to turn validation off.
  trust-anchor: /usr/share/dns/root.key
  # Concurrent DNS lookups. Slow lookups are counted separately.
  #lookups: 256

queue:
  ledger-size: 1GiB              # disk space for the message history that `chappe explain` shows
  ledger-age: 14d                # how long that history is kept
  log-size: 128MiB               # size of the write-ahead log, which is replayed after a crash; at most 128MiB
  content-buffer: 32MiB          # write buffer for message content; mail delivered before it fills is written only to the log
  block-cache: 16MiB             # memory for the store's read cache

admin:
  socket: /run/chappe/admin.sock # Unix socket that the `chappe` command connects to
  group: chappe                  # group that may use the socket; `user` must be a member
  metrics: none                  # address and port of /metrics, /healthz/live and /healthz/ready, such as 127.0.0.1:9125

# Address and ports for cluster traffic. The node opens them only after `chappe init` or `chappe join`.
cluster:
  #address: 10.0.0.11            # this node's address; default: the one given with --address, or the one that routes to the cluster
  port: 7946                     # first of five ports: gossip, queue handover, joining, and two for `chappe rotate-link-key`

events:
  file: /var/log/chappe/events.jsonl     # event log with one JSON object per line, or none
  waiting: 8MiB                  # buffer for unwritten events; if it is full, events are dropped and counted

shutdown:
  grace: 30s                     # time after SIGTERM for running transactions and deliveries to finish; then they are aborted
