# Configuration of a Chappe node, with every setting. `chappe config example` prints the original of this file.
#
# To begin, set `hostname`, `postmaster` and `relay.domains`. Then run:
# chappe config check && systemctl enable --now chappe
#
# How to read this file:
# - `name: value` shows the default, unless the line is marked [example] or [required].
# - [example]: this value, or the lines below the name, are in effect but are not the default.
# - [required]: the setting has no default.
# - [restart]: a change to this setting, or to anything in this section, needs a restart.
# - `#name: value`, with no space after the `#`, is not in effect. Remove the `#` to use it.
# Durations: ms, s, m, h, d, w (`1d12h`). Sizes: B, KiB, MiB, GiB, TiB. Relative paths start at this file's directory.
#
# After a change:
# - `chappe config check` reports each error with line and column, also in the files that this one refers to. If root
# runs it, it reads them with the permissions of `user`.
# - `chappe config show` prints all effective settings; with --changed, only those that differ from the defaults.
# - `chappe reload` applies the whole file. If a change needs a restart, it names the setting and applies nothing.

# DNS name of this node, used in the SMTP greeting, in Received headers and in bounces.
hostname: mx.example.org           # [required]

# Address that receives mail for postmaster at this node and at each relay domain.
postmaster: postmaster@example.org # [required]

# Directory for the queue and the node's keys. It belongs to `user`, and other users cannot read it.
data-directory: /var/lib/chappe    # [restart]

# User that the node switches to after binding its ports. If the user cannot read this file and all files that it refers
# to, the node does not start, because a reload would fail.
user: chappe                       # [restart]

# Group that the node switches to.
group: chappe                      # [restart]

# Number of threads for sessions and deliveries. Default: one for each CPU; a quarter fewer if the filter is on.
#event-loops: 4                    # [restart]

# SMTP listeners; at least one is required. `kind` sets what clients may do, and the defaults of the other settings:
# - mx: mail from the internet for `relay.domains`;
# - submission: mail from users who log in (RFC 6409); offers AUTH and requires TLS;
# - inside: mail from your own machines, listed in `relay.networks`.
listeners:                         # [restart if a listener is added, removed or renamed]
  - name: mx                       # name in logs; default: the kind
    kind: mx                       # mx, submission or inside [required]
    protocol: smtp                 # smtp, or http for the injection API (runbooks/inject.md) [restart]
    address: ["0.0.0.0:25", "[::]:25"] # one or several; IPv6 addresses need quotes [required] [restart]
    #tls: starttls                 # none, starttls or implicit; default: starttls if there is a certificate [restart]
    require-tls: false             # refuse mail without TLS; default: true for submission and implicit TLS
    min-tls: 1.2                   # oldest TLS version: 1.0 (only on `inside` listeners), 1.2 or 1.3
    authentication: false          # offer AUTH; default: only for submission
    allow-clear-authentication: false # allow AUTH without TLS (only on `inside` listeners)
    client-certificates: false     # request a client certificate; default: true if `relay` lists any, except for mx
    proxy-protocol-from: []        # addresses of load balancers, which must send a PROXY header [restart]
    xclient-from: []               # addresses of proxies that may send XCLIENT; its LOGIN counts as a login. It may
                                   # send as the senders of the account with that name; without such an account, only as
                                   # the login itself, if that is an address. A proxy must send the client's address
                                   # (ADDR). Otherwise its client may send XCLIENT too, and claim any login
    dsn: false                     # offer delivery status notifications (RFC 3461); default: true except for mx
    offer-requiretls: true         # let senders demand verified TLS on every hop (RFC 8689)

    # Addresses that an account may use in the From header. MAIL FROM must always be one of its allowed senders.
    # - own: only its allowed senders;
    # - sender: also other addresses, if the Sender, Resent-Sender or Resent-From header has one of its allowed senders
    # (sending on behalf of someone);
    # - any: any address.
    authors: own

    # Messages with a bare CR or LF: repair (each becomes CRLF; a CR in the header becomes a space) or refuse. With
    # repair, an `inside` listener also accepts commands that end in LF.
    line-endings: repair

    early-talkers: refuse          # clients that send before the greeting: refuse or allow
    reverse-lookup: true           # look up the client's host name for the Received header; default: only for mx
    hold: false                    # hold every accepted message until `chappe queue release`
    #copies: require               # prefer, require or local; default: `copies` of the node

    # Strongest action against clients and accounts with a bad reputation (explained at `gate`):
    # - off: do not check or count anything, and ignore `chappe host block`;
    # - note: count and record, but refuse only clients that the operator blocked;
    # - slow: also delay the replies to clients with a bad reputation;
    # - refuse: also refuse clients with a very bad reputation or an automatic block.
    # Default: slow for mx, note for the others.
    reputation: slow

    # Action for messages of a known spam campaign (see `chappe campaign`):
    # - off: do not check;
    # - note: only record it, but hold the message if the operator added the campaign;
    # - hold: accept the message and hold it;
    # - reject: refuse the message, but hold it if only one other node reported the campaign.
    verdicts: reject

    greeting: ESMTP                # text after the host name in the greeting
    limits: {}                     # per-session `limits` (see below) that differ for this listener

  - name: inside                   # [example] listener for programs on this machine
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

# Certificates for TLS.
tls:
  # Server certificates. The node uses the one that matches the name that the client requests (SNI), or else the first
  # one. Each reload reads the files again.
  #certificates:
  #  - certificate: tls/mx.example.org.crt # PEM; followed by its intermediates [required]
  #    key: tls/mx.example.org.key # PEM; mode 0600 or stricter [required]

  # Let's Encrypt: only root can read certbot's `live` directory, so copy the files after each renewal. Put these
  # commands in /etc/letsencrypt/renewal-hooks/deploy/chappe, below `#!/bin/sh`, and give that file mode 0755. certbot
  # runs it for every certificate of the machine:
  # [ "$RENEWED_LINEAGE" = /etc/letsencrypt/live/mx.example.org ] || exit 0
  # install -o chappe -m 600 "$RENEWED_LINEAGE/fullchain.pem" /etc/chappe/tls/mx.example.org.crt &&
  # install -o chappe -m 600 "$RENEWED_LINEAGE/privkey.pem" /etc/chappe/tls/mx.example.org.key &&
  # chappe reload
  # To make the first copy, run as root:
  # RENEWED_LINEAGE=/etc/letsencrypt/live/mx.example.org /etc/letsencrypt/renewal-hooks/deploy/chappe

  # Next hops that get the certificate for `hostname` as a client certificate. `.example.net` means all subdomains.
  present-to: []

  # CA certificates (PEM) for verifying client certificates. Default: none.
  #client-authorities: tls/clients.pem

  # CA certificates (PEM) for `tls: verify`, MTA-STS and REQUIRETLS. Default: the system's CA store.
  #server-authorities: tls/servers.pem # [restart]

# LDAP directories, which recipients and logins refer to by name; see runbooks/directories.md.
#directories:
#  company:                        # any name
#    kind: openldap                # active-directory or openldap
#    servers: [ldaps://dc1.example.org] # tried in this order [required]
#    tls: verify                   # for ldap://: verify (with STARTTLS) or none
#    authorities: company-ca.pem   # CA certificates; default: the system's
#    base: dc=example,dc=org       # where searches begin [required]
#    user: chappe@example.org      # bind DN or login; default: anonymous
#    password-file: secrets/ldap   # contains only the password; mode 0600
#    timeout: 5s                   # for one request at one server

# Client logins (SMTP AUTH).
authentication:
  # Account file, written by `chappe account add`; mode 0600. It must exist, and the Debian package creates an empty
  # one. Without this setting there are no accounts.
  accounts: accounts               # [example] default: not set

  # File with an account and a token per line, for HTTP listeners; mode 0600. See runbooks/inject.md.
  #tokens: tokens

  # SASL mechanisms, in the order offered. PLAIN and LOGIN need TLS; EXTERNAL needs a client certificate. With `ldap` or
  # `dovecot`, the node leaves SCRAM out of the default list. While an account has an imported hash, it does so for most
  # clients. Debian's mutt fails with -PLUS, so the file of a new installation leaves that out.
  mechanisms: [SCRAM-SHA-256-PLUS, SCRAM-SHA-256, EXTERNAL, PLAIN, LOGIN] # [restart if -PLUS is added or removed]

  # A login may also send as each alias that leads to one of its senders. `chappe setup` turns it on.
  send-as-aliases: false

  # Check the names that are not in `accounts` in an LDAP directory; see runbooks/logins.md.
  #ldap:
  #  directory: company            # a name in `directories` [required]
  #  filter: "(uid=%s)"            # finds the user; default: by name or address
  #
  #  # Only their members may send mail. Default: every user.
  #  groups: ["cn=senders,dc=example,dc=org"]

  # Check all other names with Dovecot's authentication service.
  #dovecot:
  #  socket: /run/dovecot/auth-chappe # a listener of its `service auth` [required]
  #  timeout: 10s                  # must be longer than Dovecot's delay after a wrong password

  # Senders that users of `ldap` and `dovecot` may use besides their own addresses. %u is the user's name without its
  # domain, and %d that domain.
  #senders: ["%u@example.org"]

  cache: 1m                        # how long an answer of `ldap` or `dovecot` is used again

# Limits for incoming mail.
limits:
  # Limits for the whole node. Unless you set them, `sessions` and `octets-in-flight` shrink below 3GiB of memory, and
  # `sessions` at a low limit of open files.
  sessions: 20000                  # concurrent sessions
  sessions-per-network: 50         # concurrent sessions from one IPv4 /24 or IPv6 /64; `relay.networks` are exempt
  octets-in-flight: 256MiB         # memory for messages being received; at the limit, the node pauses reading [restart]
  hops: 100                        # number of Received headers at which a message is refused as a mail loop

  # Limits per session. A listener's `limits` can override each of them.
  message-size: 50MiB              # largest message, announced as SIZE; at least 64KiB
  recipients: 1000                 # recipients per message; at least 100
  recipients-of-reports: 1000      # recipients per message with a null sender, if lower than `recipients`
  transactions: unlimited          # messages per session
  header-size: 256KiB              # largest message header; at most 256KiB
  line-length: 1MiB                # longest line in a message; the standard allows 998B, but real mail has longer lines
  command-line: 512B               # longest SMTP command, not counting the extra length that extensions allow
  authentication-line: 12KiB       # longest line in an AUTH exchange
  errors: 20                       # 5xx replies since the last accepted message; then the session ends with 421
  junk-commands: 100               # the same for commands such as NOOP, RSET and VRFY
  command-timeout: 5m              # wait for the next command; RFC 5321 asks for at least 5m
  content-timeout: 5m              # wait for more data within a message
  message-timeout: 1h              # time to receive a whole message
  handshake-timeout: 1m            # time for the TLS handshake
  answer-timeout: 9m               # time for the node to reply; then it sends a temporary error, but it waits for a
                                   # disk write that has begun
  session-timeout: 4h              # longest session; a running transaction may finish

  # While the node shuts down, a client that sends nothing for this long gets 421 and is disconnected. A client that
  # keeps sending may finish its message, until `shutdown.grace` ends.
  drain-timeout: 5s

# Protection against abusive clients. The node counts unknown recipients, refused relay attempts, failed logins and
# invalid commands for each client. One with many of these and little good mail has a bad reputation; see `chappe
# reputation show`. The counts halve each day, and the members of a cluster share them.
# The `reputation` setting of each listener selects the action. This section applies to all listeners.
gate:
  # Networks that are never delayed or blocked, even by `chappe host block`. Default: loopback and `relay.networks`. A
  # list replaces the default, so include those too.
  #protected: [127.0.0.0/8, "::1", 10.0.0.0/8]

  # Also apply the automatic blocks of other members. If one member blocks a host, this node delays it. If two do, this
  # node treats the host as blocked. The listener's `reputation` limits the action.
  follow: true

  delay: 5s                        # delay of replies to a client with a bad reputation
  waiting: 256                     # replies that may be delayed at the same time; further such clients get 421

# Checks of incoming messages.
filter:
  mode: on                         # on, off, or watch: record what the filter would do [example] default: off

  # SPF, DKIM, DMARC, ARC and reverse DNS checks for mail from clients that may not relay. The node adds an
  # Authentication-Results header, and `chappe explain` shows the results. Unless `mode` is off, they count towards the
  # score.
  authentication:
    # Run the checks. Default: true, unless `mode` is off.
    #enabled: true

    # Forwarders and mailing lists whose ARC seals are checked: the exact d= domain of the newest ARC-Seal header. The
    # result appears as arc= and does not change the DMARC result.
    trusted-sealers: []

    # Time for these checks, while the client waits; unfinished checks report temperror. Default: 5s, or 20s if `mode`
    # is off.
    #timeout: 5s

    # Name in the Authentication-Results header. The node always removes incoming headers with this name or its
    # `hostname`. With several nodes, give all the same name and let your mail server trust only that one: otherwise a
    # sender can forge the header of another node. Default: `hostname`.
    #server-name: mail.example.org

  # Rules for the client's names, headers, text and links.
  rules:
    mode: on                       # on, off or watch

    # Directory with your own rules in *.yaml files. They apply in addition to the shipped rules.
    #folder: /etc/chappe/rules

  # Finds outside senders that pose as your people, your domains or a well-known brand.
  impersonation:
    mode: on                       # on, off or watch
    domains: []                    # your domains other than the relay domains

    # Names that outside senders must not use. Add a person's private addresses after the name.
    #people: [Jane Doe, Max Miller <max@example.com>]

    #people-file: /etc/chappe/people # more people, one on each line

  # A statistical model rates the words, links and structure of a message. It needs no training and no network.
  model:
    mode: on                       # on, off, or watch: show the points without counting them
    #file: /etc/chappe/model.bin   # a model of your own; default: the shipped model

  # Checks on attachments, also inside archives. runbooks/filter-files.md lists the types that count as programs.
  files:
    mode: on                       # on, watch or off
    blocked-types: []              # further extensions that count as programs
    allowed-types: []              # extensions that do not count as programs
    qr-codes: incoming             # read QR codes as links in this mail: incoming, all or off
    #processes: 4                  # confined processes that open archives and documents; default: half of the CPUs, at
    #                              # least 2
    timeout: 5s                    # time for all attachments of a message
    on-failure: accept             # after a crash or timeout: accept, tempfail or hold
    on-incomplete: accept          # if a file is encrypted, damaged or over a limit: accept or hold

  # Block lists in DNS and in files. `chappe lists ls -o wide` shows their state and terms of use.
  lists:
    mode: on                       # on, watch or off

    # Use the DNS lists zen, dbl, surbl, uribl, mailspike, psbl and sem-fresh. Most are free only for small sites that
    # do not sell the filtering, and refuse queries from public resolvers.
    defaults: true

    timeout: 2s                    # time for all queries of a message
    test-interval: 5m              # time between the health tests of a DNS list

    # Addresses of your own and your partners' mail servers. A DNS list that lists one does not count. If empty, the
    # public addresses named in `listeners` are used.
    known-good: []

    skip-domains: []               # domains that are never sent to a DNS list

    # Changes to the shipped DNS lists, and your own; see runbooks/filter-lists.md.
    #dns:
    #  spamcop: watch
    #  uribl: off
    #  zen: {key-file: secrets/dqs, key-zone: zen.dq.spamhaus.net}
    #  mine: {zone: bl.example.org, type: hosts, ipv6: true, weight: 3}
    #  links:
    #    zone: uri.example.org
    #    type: domains
    #    test-listed: test.example.org
    #    test-unlisted: invalid.example.org
    #    host-names: true
    #    link-addresses: false
    #    refused: 127.0.0.255
    #    daily-limit: 50000
    #    removal: https://uri.example.org/remove
    #    terms: by contract
    #    answers: {phishing: {codes: 127.0.0.4-7, weight: 5, meaning: phishing domain}}

    # Files with one network, domain, URL, mail address or SHA-256 of an attachment per line, or in a format of Spamhaus
    # DROP or URLhaus. The node reads a file again when it changes. All members use the newest file. With `url` instead
    # of `path`, one member downloads the file for all.
    #local:
    #  unwanted: {path: unwanted.txt, class: criminal, weight: 7, shared: true}
    #  drop: {url: "https://www.spamhaus.org/drop/drop_v4.json", interval: 1d, weight: 7}

  # Block hosts that relay spam for strangers; see `chappe relay ls`. A block applies on all nodes once two nodes have
  # evidence of their own. Hosts in `gate.protected` are never blocked.
  open-relays:
    mode: on                       # on, watch or off
    block-for: 6h                  # duration of a block

    # Spam traps: addresses that no honest sender uses. `relay.domains` must accept them as recipients.
    traps: []

  # Virus scanners: clamd and ICAP servers. See runbooks/filter-viruses.md.
  viruses:
    mode: on                       # on, watch or off
    check-interval: 10s            # time between health checks

    # Every engine scans every message. Without an engine, no mail is scanned.
    #engines:
    #  clamav:
    #    servers: [/run/clamav/clamd.ctl] # the path of clamd's socket, clamd's `host:port`, or
    #                                     # `icap://host:port/service`; several servers share the load
    #    mode: on                  # on, watch or off
    #    connections: 8            # concurrent scans per server
    #    timeout: 30s              # time for one scan on one server
    #    on-failure: tempfail      # if no server gives a result: tempfail, accept or hold
    #    attempts: 3               # if the scan of one message times out or fails this often, `after-attempts` replaces
    #                              # tempfail
    #    after-attempts: hold      # accept or hold
    #    max-size: 25MiB           # of a larger message, each file is scanned alone; at most clamd's StreamMaxLength
    #    on-too-large: auto        # if a size limit ends a scan: accept or hold; auto holds only for a file over
    #                              # max-size, except media
    #    stale-after: 3d           # age at which the database is stale, or `never`
    #    on-stale: accept          # if a stale database finds no virus: tempfail, accept or hold
    #    upgrade-after: 365d       # warn if the scanner's version stays the same this long
    #    minimum-version: 1.4      # warn if clamd is older

    # The class of signatures whose names begin with the given text: malware, phishing, spam, unwanted, heuristic or
    # encrypted. Only malware is a virus; the others add points. Default: derived from the name.
    #signatures:
    #  Sanesecurity.Foxhole: malware

    # If `directory` is set, one member downloads ClamAV's database and the others copy it.
    update:
      #directory: /var/lib/clamav  # clamd's DatabaseDirectory; the node must be able to write to it
      command: freshclam --stdout --log=/dev/null --datadir="$PWD" # runs in that directory, with /bin/sh
      interval: 2h                 # time between downloads; with `never`, run `chappe av update`
      timeout: 10m                 # time for one download or copy

  # A message that reaches the `greylist` threshold gets a temporary refusal until the sender retries, at any node.
  # Authenticated senders, forwarders and mailing lists are never delayed.
  greylisting:
    delay: 4m                      # time until a retry is accepted
    retry-window: 2d               # how long the first attempt is remembered
    remember: 35d                  # how long a sender that retried is not delayed again

  # Mail that the filter keeps back; see `chappe quarantine`. If a limit is reached, the node deletes the oldest
  # messages of the tenant that uses most. It does not notify their senders.
  quarantine:
    retention: 14d                 # how long a message is kept
    size: 2GiB                     # limit for each node
    messages: 100000               # limit for each node

    # A mail that lists a recipient's new messages. The recipient replies to it to release them.
    digest:
      recipients: []               # addresses and domains that get a digest
      except: []                   # addresses and domains that get none

      # Sender of the digest. Your mail server must send mail for this address to the nodes, which process it and do not
      # pass it on. Use the address for nothing else. Without it, the sender is quarantine-digest at the node's host
      # name.
      #from: quarantine@mail.example.org

      # The address at which recipients reach `admin.web`. The digest then has a link.
      #link: https://mail.example.org:8025

      language: en                 # en, fr, de or es; a customer's domain can have its own

      # Files in this directory replace those of the same name in /usr/share/chappe/digest.
      #templates: /etc/chappe/digest

      hour: 6                      # when the digest is sent, in UTC
      interval: 1d                 # time between two digests

  # Stop infected machines and stolen accounts among the clients that may relay; see runbooks/hosts.md.
  hosts:
    mode: on                       # on, off, or watch: only record [example] default: watch
    recipients: 500                # per hour; a learned limit is never lower
    strangers: 1000                # per day, for a sender without a habit; see runbooks/strangers.md

    # Recipients per hour above which mail is held, whatever is usual. Default: no such limit.
    #hold-above: 5000

    slow-rate: 60                  # recipients per minute and node of a slowed sender
    exempt-networks: []            # hosts that are never restricted automatically
    exempt-accounts: []            # the same for accounts

    # Gets the notices. Default: `postmaster`.
    #notify: security@example.org

    # Who else gets a notice, by network or account. An account whose name is an address gets it by default.
    #owners:
    #  10.1.0.0/16: it@example.org
    #  anna: anna@example.org

    # A MaxMind database for the countries of logins. Default: /var/lib/GeoIP/GeoLite2-Country.mmdb, if it exists.
    #countries: /usr/share/GeoIP/dbip-country-lite.mmdb

  # Hold mail on all nodes that looks like spam from several senders; see runbooks/campaigns.md.
  campaigns:
    mode: on                       # on, off, or watch: only record [example] default: watch
    messages: 20                   # spam messages in an hour that make a campaign
    hold-for: 2d                   # then the held messages are delivered
    wait: 5s                       # delay for doubtful incoming mail of a new kind
    notice-every: 1h               # least time between two notices to the postmaster about held mail

  # Learn from `chappe learn`, and remember who writes to whom; see runbooks/learning.md.
  learning:
    mode: on                       # on, off, or watch: show the points without counting them
    from-answers: true             # mail that a user answers is good
    from-releases: true            # mail that is released from the quarantine is good
    from-own-mail: true            # what users write to people who write to us is good
    from-proven-spam: true         # mail to traps, viruses and forgeries are spam
    history: on                    # on, off or watch: points for what a sender has sent before
    follow-rate: true              # thresholds that are rates follow the rate measured here
    recent: 10000                  # messages that can be taught by their id; 3 KiB each

    # Your users forward spam to this address, as an attachment. The node does not pass such mail on.
    #spam-address: spam@mail.example.org

    # The same for good mail.
    #ham-address: ham@mail.example.org

  # Add rspamd's opinion to the score; see runbooks/neighbours.md.
  rspamd:
    #address: 127.0.0.1:11333      # rspamd's normal worker
    mode: on                       # on, watch or off
    timeout: 15s                   # time for one message
    on-failure: accept             # if rspamd gives no result: accept, tempfail or hold

  # Let other mail servers use this filter; see runbooks/neighbours.md.
  serve:
    #rspamd: [127.0.0.1:11333, 127.0.0.1:11334] # for rspamc and HTTP clients [restart]
    #spamd: [127.0.0.1:783]        # for spamc and Exim [restart]
    #milter: [127.0.0.1:11332]     # for Postfix and Sendmail [restart]
    clients: [127.0.0.0/8, "::1/128"] # networks that may connect

    # With it, only rspamd clients that send this password may teach the filter; mode 0600.
    #password-file: secrets/learn

  # The score from which each action applies: points such as 6.5, off, or a rate such as 0.2%, which is the score that
  # 0.2% of good mail reached when the model was tested. The most severe action wins.
  thresholds:
    incoming:                      # mail from clients that may not relay
      greylist: off                # defer unknown senders once; incoming mail only
      tag: 0.2%                    # deliver with X-Spam-Flag: YES
      hold: off                    # keep in the queue until `chappe queue release`
      quarantine: 0.02%            # keep until `chappe quarantine release`
      reject: 0.01%                # refuse with 550; see reject-by-score
      discard: off                 # accept and delete; see reject-by-score
      reject-means: reject         # or quarantine; also for hard reasons
    submission:                    # mail from clients that log in
      greylist: off                # defer unknown senders once; incoming mail only
      tag: off                     # deliver with X-Spam-Flag: YES
      hold: 0.01%                  # keep in the queue until `chappe queue release`
      quarantine: off              # keep until `chappe quarantine release`
      reject: off                  # refuse with 550; see reject-by-score
      discard: off                 # accept and delete; see reject-by-score
      reject-means: reject         # or quarantine; also for hard reasons
    outgoing:                      # mail from other clients that may relay
      greylist: off                # defer unknown senders once; incoming mail only
      tag: off                     # deliver with X-Spam-Flag: YES
      hold: 0.01%                  # keep in the queue until `chappe queue release`
      quarantine: off              # keep until `chappe quarantine release`
      reject: off                  # refuse with 550; see reject-by-score
      discard: off                 # accept and delete; see reject-by-score
      reject-means: reject         # or quarantine; also for hard reasons

    # Changes to `incoming` for a domain, its subdomains (.example.org) or an address.
    #recipients:
    #  example.org: {reject-means: quarantine}
    #  sales@example.org: {tag: 8, quarantine: 12}

    # Changes to `submission` and `outgoing` by envelope sender, in the same form.
    #senders:
    #  news@example.org: {hold: off}

  # Whether the thresholds reject and discard apply; otherwise they mean quarantine. on, off, or auto: after the cluster
  # has received 30,000 good messages without a known false positive.
  reject-by-score: auto

  # Actions that apply whatever the score is, also to allowed senders: tag, hold, quarantine, reject, discard, or score
  # to only add the finding's points.
  hard-reasons:
    virus: reject                  # only quarantine, reject or discard
    program: quarantine            # an attachment that a computer would run
    forged-own-domain: reject      # From has a relay domain and fails its DMARC or SPF policy
    criminal-network: reject       # the client is on a list such as Spamhaus DROP
    open-relay: reject             # the client relays for strangers
    test: reject                   # the GTUBE test text

  # Addresses of servers that forward mail to you, such as a backup MX. The filter checks the host that sent the message
  # to them, and trusts their Authentication-Results.
  forwarders: []

  # Domains, with their subdomains, for which the result of DMARC weighs more.
  #well-known-senders: [paypal.com, bank.example]

  # Address that a refusal names. Default: `postmaster`.
  #contact: help@example.org

  timeout: 5m                      # limit for all checks of a message; each also has its own

  # Changes to findings, by the names that `chappe rules ls` prints: a weight, on, watch or off. `spf.*` stands for all
  # names that begin with `spf.`.
  #findings:
  #  spf.softfail: 1.5
  #  dkim.*: watch

# Customers, with the fields of `chappe tenant add`; see runbooks/customers.md.
#tenants:
#  acme:
#    title: Acme Ltd
#    suspended: false
#    paused: false
#    pool: default
#    pools: [default]
#    copies: require
#    max-domains: 10
#    max-accounts: 100
#    max-recipients-per-day: 5000
#    max-queued-messages: 10000
#    rates: [5/s]

# Allow and block entries, with the fields of `chappe entry add`.
#sender-entries:
#  block spam.example: {tenant: acme, expires: 2030-01-31, note: ticket 4711}

# Further fields for the accounts in `authentication.accounts`.
#accounts:
#  anna@acme.example:
#    tenant: acme
#    role: view
#    disabled: false
#    mailing: receipts
#    mail-kind: transactional
#    on-suppressed: drop

# Tokens, with the fields of `chappe token add`, such as `{account: NAME}`. `digest` is the SHA-256 of the secret.
#tokens:
#  panel: {role: view, digest: abababababababababababababababababababababababababababababababab}

# Relay permissions. The node refuses mail that neither this section nor a login allows.
relay:
  # Client networks that may send to any recipient. If loopback is not listed, `inside` listeners refuse mail from cron
  # and other local programs.
  networks: [127.0.0.1, "::1"]     # [example] default: []

  # Addresses and domains that a part of `networks` may use in MAIL and From, or "*" for all. The smallest network
  # decides. Clients that are not listed may use any sender, and get a DKIM signature for it.
  network-senders:
    #127.0.0.1: [scanner@example.org, .example.org]

  # Provider networks that you share with other customers, such as Microsoft 365. The node relays their mail only if the
  # given header has the given value, and the envelope sender and the From header have the listed domains. The envelope
  # sender may be empty. Forwarded mail needs a listed domain in Resent-From, in Sender or in an SRS address. The node
  # refuses other mail at the end of DATA.
  #shared-networks:
  #  - name: office-cloud          # name in logs [required]
  #    networks: [192.0.2.0/24]    # the provider's networks [required]
  #    mail-from-domains: [example.org] # allowed for the envelope sender [required]
  #    from-domains: [example.org] # allowed for every author in From [required]
  #    header:                     # header in which the provider names the customer [required]
  #      name: X-OriginatorOrg     # name of the header [required]
  #      value: example.org        # value that it must have [required]

  # Client certificates that may send to any recipient.
  client-certificates:
    fingerprints: []               # SHA-256 fingerprints
    names: []                      # names in certificates that a CA in `tls.client-authorities` has signed

  # Domains for which the node accepts mail from any client. `.example.org` means all subdomains.
  # - recipients: a list (`user` or `user@domain`), `{file: PATH}` with one recipient per line, or `any`. The file may
  # also be an Active Directory export, LDIF, or a table with a column of addresses. Login names (UserPrincipalName) and
  # SIP addresses in it are not recipients. A file with fewer recipients than `at-least` is an error. Without that
  # setting, a reload refuses a file that has lost more than half of them. `any` also accepts mail for recipients that
  # do not exist; the bounces go to forged senders.
  # - `recipients: verify`, `{ldap: DIRECTORY}` and `{http: URL}` ask a server, and a file is read again when it
  # changes; see runbooks/directories.md.
  # - aliases: a name, and one or several targets, also in other domains. "*" gets the mail for all unknown names.
  # - `{alias-of: example.org}` in place of `recipients`: mail goes to the same user in that relay domain.
  # - route: the next hop, written as in `routes`. Default: the matching entry of `routes`.
  # Mail for postmaster and abuse is always accepted. `user+tag` counts as `user`.
  # A domain can also have a `tenant`, and the other fields of `chappe domain`; see runbooks/domains.md.
  # - `{accepts: listed|any|none}`: Incoming mail. Default: listed if it has recipients, aliases, a catch-all or a
  # server to ask; otherwise none.
  # - `{catch-all: LIST}`: These addresses get the mail for names that do not exist.
  # - `{key-clients: LIST}`: Besides its tenant's logins, only these networks and accounts get its DKIM signatures; or
  # none. Default: all clients that may send as the domain.
  # - `{routes: TABLE}`: For a name, the servers that replace those of the route.
  # - `{route-tls: none|may|require|verify}`: TLS to these servers. Default: may.
  # - `{lmtp: true}`: These servers speak LMTP.
  # - `{route-shuffle: true}`: Try these servers in random order.
  # - `{route-implicit-tls: true}`: Connect with TLS instead of using STARTTLS (port 465).
  # - `{route-credentials: TEXT}`: Log in with this entry of `credentials` in the configuration.
  # - `{route-allow-clear-credentials: true}`: Without TLS, the password may be sent unencrypted.
  # - `{route-mx: true}`: Instead of a route: deliver to its MX hosts, also if `routes` has a default.
  # - `{refuse: TEXT}`: Instead of a route: refuse its recipients with this text.
  # - `{pool: TEXT}`: The pool of source addresses for its outgoing mail.
  # - `{verify: true}`: Ask the servers of its route whether a recipient exists.
  # - `{verify-at: LIST}`: Ask these servers instead, as HOST or HOST:PORT.
  # - `{ldap: TEXT}`: Ask this entry of `directories` in the configuration.
  # - `{ldap-filter: TEXT}`: A filter with %s or %u. Default: that of the directory's kind.
  # - `{ldap-disabled-accounts: refuse|accept}`: Mail for disabled accounts. Default: refuse.
  # - `{http: TEXT}`: Ask this URL, with %s for the address or %u for the name.
  # - `{http-authorities: TEXT}`: The absolute path of its CA certificates, on each node.
  # - `{lookup-timeout: TEXT}`: For one next hop, or for the URL. Default: 10s.
  # - `{cache-known: TEXT}`: How long the node remembers that a recipient exists. Default: 1h.
  # - `{cache-unknown: TEXT}`: How long it remembers that one does not exist. Default: 1m.
  # - `{lookups-per-second: NUMBER}`: The limit for unknown recipients. Default: 20.
  # - `{tag-at: TEXT}`: The score from which mail is marked as spam, or off.
  # - `{quarantine-at: TEXT}`: The score from which mail goes to quarantine, or off.
  # - `{reject-at: TEXT}`: The score from which mail is refused, or off.
  # - `{digest: true}`: Its recipients get the quarantine digest.
  # - `{language: en|fr|de|es}`: The language of the digest.
  domains:                         # [example] default: not set
    example.org:
      recipients: [anna, bob]
      #aliases: {info: [anna, bob]}
      route:
        smarthost: 10.0.0.25:25
    #lists.example.org:
    #  recipients: {file: recipients/lists.example.org, at-least: 2}
    #  route:
    #    lmtp: 127.0.0.1:24

  # Address that receives mail for abuse at each relay domain. Default: `postmaster`.
  #abuse: abuse@example.org

  # IP addresses that a recipient may have in place of `hostname`. If 192.0.2.1 is listed, the node accepts mail for
  # postmaster@[192.0.2.1]. This does not allow any client to relay.
  own-addresses: []

# Next hop by recipient address or domain. `.example.net` means all subdomains; `default` applies to all other domains.
# - mx: deliver to the domain's MX hosts;
# - smarthost: deliver to one or several `host:port`, tried in order;
# - lmtp: the same with LMTP (RFC 2033);
# - refuse: refuse the recipient with this text.
routes:
  default: mx
  #partner.example:
  #  smarthost: [relay1.partner.example:587, relay2.partner.example:587]
  #  shuffle: false                # try the hosts in random order
  #  tls: verify                   # none, may (default), require or verify; see `delivery.tls`
  #  implicit-tls: false           # connect with TLS instead of using STARTTLS (port 465)
  #  credentials: partner          # log in with this entry of `credentials`
  #  allow-clear-credentials: false # with `tls: none`: allow sending the password unencrypted
  #old.example:
  #  refuse: This domain has moved to new.example

# Next hop by account, envelope sender or listener; the first of these that matches decides. `senders` counts only for
# clients that may relay. `route` replaces `routes.default`, so domains with a route keep it. To change those too, add
# `routes` to the entry.
sender-routes:
  #shop:
  #  senders: [orders@example.org, shop.example]
  #  accounts: []
  #  listeners: []
  #  route: {smarthost: "smtp.partner.example:587", tls: verify, credentials: partner}

# Replaces addresses, in any domain; see runbooks/addresses.md. A key is an address, "@example.org", or .example.org for
# all subdomains. The target "@example.org" keeps the local part. `file` names a table in the format of Postfix. If it
# has lost most of its entries, a reload fails, unless `at-least` beside it allows that number. `chappe route ADDRESS`
# shows the result.
rewrite:
  separators: +                    # characters that begin the tag in user+tag

  # For senders. `{"*": ADDRESS}` replaces all others, in mail to other domains.
  senders:
    #www-data@web1.example.org: shop@example.org

  # For recipients.
  recipients:
    #a.berg@example.org: anna@example.org

  # For both, after those tables.
  addresses:
    #"@corp.internal": "@example.org"

  # Domains whose subdomains are hidden: root@web1.example.org becomes root@example.org. The first match decides, and
  # "!lab.example.org" keeps that domain as it is.
  masquerade: []

  masquerade-except: []            # users that keep their subdomain
  masquerade-recipients: false     # also masquerade envelope recipients
  headers: true                    # also rewrite the header, if the client may relay

  # One envelope recipient to one or several, after all of the above.
  aliases:
    #alerts@monitor.example: [anna@example.org, bob@example.org]

# Copies of mail: one address that gets all mail, or named rules. A rule applies if all its conditions hold. The sender
# gets no report about a copy, and mail in quarantine is copied when it is released.
# - direction: outgoing (from clients that may relay) or incoming. Default: both.
# - senders, recipients: addresses and domains of the envelope; "!" excludes one. Default: all.
# - follow-aliases: `senders` and `recipients` also match the targets of aliases.
archive:
  #sales:
  #  to: sales@archive.example
  #  direction: outgoing
  #  senders: [example.org, "!bob@example.org"]
  #  recipients: []
  #  follow-aliases: false

# The fewest entries that `aliases-file` may have. Without it, a reload fails if most are gone.
#aliases-at-least: 10

# Logins for smarthosts, which routes refer to by name.
#credentials:
#  partner:
#    user: example.org             # login name [required]
#    password-file: secrets/partner # contains only the password; mode 0600
#  cloud:                          # logs in with XOAUTH2
#    user: example.org             # login name [required]
#    oauth:                        # instead of a password; see runbooks/xoauth2.md
#      provider: microsoft         # microsoft or google: sets `token-url` and `scope`
#      tenant: example.onmicrosoft.com # for microsoft
#      token-url: https://login.example.net/token # for other providers
#      scope: smtp                 # scopes, separated by spaces
#      client-id: chappe           # the application's ID at the provider [required]
#      client-secret-file: secrets/client # contains only the secret; mode 0600
#      authorities: tls/provider.pem # default: `tls.server-authorities`
#      refresh-token-file: secrets/refresh # without it, the node uses client credentials

# Forwarding for local names: addresses at `hostname`, and names without a domain, such as `root` in mail from cron. The
# node has no mailboxes. Each value is one or several addresses or other aliases.
# - Without an alias, mail for root goes to `postmaster`. For postmaster and abuse, set `postmaster` and `relay.abuse`.
# - `*` matches all other names, but only for clients that may relay. Without it, such mail is refused with 550.
# - On `inside` and `submission` listeners, aliases also apply at the machine's own short and full name (from
# /etc/hostname and /etc/hosts; not /etc/mailname). `*` does not apply at the full name.
# If `hostname` is in `relay.domains`, the recipients listed there need no alias.
aliases:
  #root: anna@example.org
  #backup: [root, bob@example.org]
  #"*": postmaster@example.org

# File with more aliases in sendmail format, or none. `aliases` takes precedence. The default file need not exist.
# Targets that are commands, files or `:include:` are ignored, and `chappe config check` lists them.
aliases-file: /etc/aliases

# Outgoing mail.
delivery:
  #hello-name: out.example.org     # name that the node sends in EHLO; default: `hostname`
  #source-v4: 192.0.2.1            # source address of outgoing IPv4 connections; default: chosen by the system
  #source-v6: 2001:db8::1          # the same for IPv6
  address-families: v4-first       # IP versions to use: v4-first, v6-first, v4-only or v6-only
  port: 25                         # port to connect to on MX hosts
  connect-timeout: 30s             # time to establish a TCP connection [restart]

  # To avoid mail loops, the node never delivers to an MX host that is the node itself. It recognizes `hostname`, the
  # addresses of its listeners and `relay.own-addresses`. List any others here.
  own-names: []                    # other host names of this node in MX records
  own-addresses: []                # other IP addresses that lead to this node, such as through NAT or a load balancer

  # Retries after a temporary failure.
  retry:
    first: 5m                      # wait after the first failed attempt; doubles after each further one
    longest: 1h                    # longest wait between attempts
    jitter: 0.2                    # each wait varies randomly by up to this fraction
    lifetime: 5d                   # time in the queue after which a message is bounced
    lifetime-of-reports: 2d        # time after which the node stops trying to deliver a bounce
    delay-notice: 4h               # time after which the sender gets a delay warning, or never

  # Limits for outgoing connections. A site is a set of MX hosts; several domains can share one.
  concurrency:
    connections: 2000              # connections to reachable sites, in total
    per-site: 20                   # connections to one site
    per-provider: 100              # connections to all sites of one provider; see `providers`
    per-route: 50                  # connections to one smarthost or LMTP server
    first: 2                       # initial connection limit of a site; each success adds one
    messages-per-connection: 1000  # messages sent before a connection is closed; 0: unlimited
    recipients-per-transaction: 1000 # further recipients are sent in another transaction
    idle-reuse: 10s                # how long an idle connection stays open for the next message
    patience: 75s                  # time to connect and get the greeting; five times as long after a failure
    dead-site-rest-first: 1m       # wait before an unreachable site is tried again; doubles after each failure
    dead-route-rest-first: 1s      # the same for an unreachable smarthost or LMTP server
    dead-site-rest-longest: 15m    # upper limit for both waits

    # Limits for connections that are still being opened. A site that does not answer ties up such a connection until
    # `patience` ends. These limits are separate from `connections`, so that such sites do not delay other mail. After
    # 2s without an answer, a connection counts as slow and makes room for the next one. Few nodes need to change these
    # limits.
    opening-unknown: 500           # connections to new sites, which the node has not tried yet [restart]
    opening-newest: 50             # extra connections for the most recently queued sites when `opening-unknown` is
                                   # reached [restart]
    opening-slow: 1500             # slow connections to new sites [restart]
    opening-probes: 100            # connections to sites that were unreachable the last time [restart]
    opening-probes-slow: 500       # slow connections to sites that were unreachable the last time [restart]

  # Maps suffixes of MX host names to providers. The sites of one provider share the `per-provider` limit. A provider
  # also gets the hosts that /usr/share/chappe/replies.yaml lists under its name.
  providers:                       # [example] default: not set
    mail.protection.outlook.com: microsoft
    olc.protection.outlook.com: microsoft
    mx.microsoft: microsoft
    google.com: google
    googlemail.com: google
    yahoodns.net: yahoo
    mail.icloud.com: apple

  # TLS for delivery to MX hosts. Each key is a recipient domain, `.example.net` for all subdomains, or `default`. A
  # route to a smarthost or LMTP server uses its own `tls` setting instead.
  # - none: never use TLS;
  # - may: use TLS if the host offers it, otherwise send unencrypted;
  # - require: deliver only with TLS, and accept any certificate;
  # - verify: deliver only with TLS, and only if the certificate is trusted and names the MX host.
  tls:
    default: may
    #bank.example: verify

  # TLS policies that recipient domains publish; see runbooks/tls-policies.md. If no MX host meets an enforced policy,
  # the mail waits.
  tls-policies:
    dane: true                     # verify hosts with their signed TLSA records
    mta-sts: true                  # download policies with HTTPS and follow them
    ignore: []                     # domains whose policies do not apply
    require-dane: []               # domains that get mail only with DANE

  # Daily reports to the recipient domains that ask for them (TLSRPT).
  tls-reports:
    #from: tls-reports@example.org # sender and contact address; its domain needs a DKIM key. Without it, the node sends
    #                              # no reports
    #organization: Example Inc.    # name in the reports; default: the domain of `from`

  # Action for 8-bit mail if the next hop lacks 8BITMIME, by recipient domain: as-it-is (send it unchanged) or bounce.
  eight-bit:
    default: as-it-is

  double-bounces-to: nobody        # address that receives undeliverable bounces; with nobody they go to quarantine
  return-message-up-to: 64KiB      # largest message that a bounce includes in full, if the sender requested that
  verp-senders: []                 # senders whose address names the recipient in each copy (VERP); see
                                   # runbooks/forwarding.md

  # What the replies of other hosts mean; see runbooks/replies.md. These entries come before those in
  # /usr/share/chappe/replies.yaml.
  replies:
    # Replies that block a source address. A pool then sends the message from another one.
    #blocks:
    #  refused: {codes: [5xx], texts: [not welcome], unless: [sender], names-address: true}
    #  exception: {texts: [attachment is blocked], block: false}

    # The class of a bounce. `invalid-recipient` and `inactive-mailbox` suppress the address.
    #classes:
    #  german: {class: invalid-recipient, texts: [benutzer], with: [unbekannt], certain: false}

    # These overrule a class that suppresses, and no other.
    #doubts:
    #  maintenance: {class: other, texts: [wartung]}

    # A reply or a report with one of these suppresses nobody.
    #other-causes:
    #  forwarded: {texts: [weitergeleitet an]}

    # Replies of a smarthost about the node's account. The mail is deferred, and the route pauses.
    #logins:
    #  unpaid: {texts: [invoice is overdue], at: [login, mail, rcpt, data], pause: true}

    without: []                    # names of shipped entries that do not apply

# Servers for Postfix's policy protocol, in the order in which they are asked; see runbooks/directories.md.
#policy-services:
#  postfwd:                        # any name
#    address: inet:127.0.0.1:10040 # a socket path or host:port [required]
#    stages: [rcpt]                # connect, helo, mail, rcpt, data, end-of-message
#    directions: [incoming, submission, outgoing] # the mail that it gets
#    listeners: []                 # empty means all
#    timeout: 10s                  # for one request
#    on-failure: tempfail          # tempfail or accept

# Milters such as opendkim, in the order in which they run; see runbooks/neighbours.md.
#milters:
#  opendkim:
#    address: inet:127.0.0.1:8891  # a socket path or host:port [required]
#    directions: [incoming, submission, outgoing] # the mail that it gets
#    listeners: []                 # empty means all
#    timeout: 30s                  # for connecting and for each SMTP command
#    message-timeout: 2m           # for header and body together
#    on-failure: tempfail          # tempfail, accept, hold or reject

# Pools of source addresses; see runbooks/source-addresses.md. Mail for `relay.domains` and LMTP deliveries use no pool.
outbound:
  # The source addresses of all nodes. `node` is the `hostname` of the node that uses the address; without it, every
  # node does. `via` names a proxy on the host that has the address. Behind NAT, list the public address, and give the
  # private one in `local`. The fields are those of `chappe source add`.
  #addresses:
  #  192.0.2.10: {node: mx.example.org, hello-name: out1.example.org, floating: false}
  #  192.0.2.11: {via: "socks5://10.0.0.9:1080", credentials: partner}
  #  192.0.2.12: {via: "proxy-v2://10.0.0.9:2526"}
  #  192.0.2.13: {pool: bulk, weight: 2, warm-up: true}
  #  192.0.2.14: {node: mx.example.org, local: 10.0.5.1}

  # The program that binds an address with `floating: true`. It gets `add` or `remove`, and the address.
  #bind-command: /usr/local/bin/chappe-bind

  # Groups of addresses with weights, and the mail that uses each. Other mail uses the pool `default`, which has all
  # remaining addresses unless you define it. If all addresses of a pool are listed, `if-all-listed` applies: hold (the
  # mail waits), or least-bad.
  #pools:
  #  bulk:
  #    addresses: {192.0.2.11: 3, 192.0.2.12: 1}
  #    accounts: [news]
  #    sender-domains: [news.example.org]
  #    listeners: [inside]
  #    if-all-listed: hold

  # A header field in which trusted clients may name the pool. The node removes it from all mail.
  header:
    #name: X-Pool                  # name of the field
    accounts: []                   # accounts that may use it
    #networks: [10.0.5.0/24]       # networks that may use it, if they may also relay

  # Lookups of the source addresses in DNS lists. No node uses a listed address.
  watch:
    #lists: [zen, dbl]             # shipped lists, or names from `filter.lists.dns`; default: the lists that the filter
    #                              # uses
    domains: []                    # sending domains to look up, besides the `sender-domains` of the pools
    domain-limit: 1024             # how many are looked up at most; each costs a query per list and interval
    interval: 5m                   # time between two lookups
    confirm-after: 3s              # a listing begins or ends only if a second lookup after this time agrees
    jump-wait: 1h                  # how long a list is distrusted if it suddenly lists most addresses
    return-over: 1h                # after a listing, the weight rises in steps during this time
    refusal-pause: 30m             # how long an address is not used for a provider that replies that it is blocked

# Limits for outgoing mail by provider; see runbooks/pace.md. They hold for the whole cluster.
pace:
  # Limits for each source address at a provider. A key is a name from `delivery.providers`, a suffix of MX host names,
  # the host of a route, or `default` for all other MX hosts. A rate such as 10/s, 100/10m or 5000/d holds in any period
  # of that length.
  #limits:
  #  google: {connections: 10, rates: [20/s, 50000/d]}
  #  orange.fr: {connections: 2, messages-per-connection: 100, connection-rates: [30/m]}

  # Stricter limits for a source address after a provider's refusal. A rule matches if the reply has one of its `codes`
  # and contains one of its `texts`; the first match applies. With a `threshold`, a rule begins only after so many
  # matches. During a pause, a pool uses its other addresses. With `blames: domain` or `link`, it limits the sender's
  # domain or the mailing instead, on all nodes.
  #rules:
  #  too-fast: {providers: [google], codes: [4.7.28], connections: 1, rates: [1/s], for: 30m}
  #  complaints: {texts: [user complaints], threshold: 5/h, pause: true, for: 2h}
  #  bad-domain: {texts: [domain reputation], blames: domain, rates: [10/m]}

  # Slow down after the replies in /usr/share/chappe/replies.yaml, unless one of `rules` matches.
  shipped-rules: true

  # Tenants take turns at each provider. An entry gives one its rates there, and counts other senders with it. If this
  # is set, each account without a tenant is a tenant too. `default` has the rates of the others.
  #tenants:
  #  shop: {accounts: [shop], sender-domains: [shop.example.org], rates: [5/s]}
  #  default: {rates: [1000/h]}

  # New addresses of a pool. Mail beyond the plan leaves from the others.
  warm-up:
    addresses: []                  # addresses from `outbound.addresses`
    plan: [50, 100, 200, 400, 800, 1500, 3000, 6000, 12000, 25000, 50000, 100000] # messages in 24 hours to each
                                                                                  # provider, for each day since the
                                                                                  # first one

  # Slows a tenant down at a provider that does not know many of its recipients.
  unknown-recipients:
    # Unknown ones among its last 32 recipients. 0: never slow it down.
    count: 16

    rates: [6/m]                   # its rates from then on

    # Time after the last unknown recipient.
    for: 30m

  # true: each node has a public address of its own, so mail without a pool is counted on each node alone.
  per-node: false

# Whether a second member syncs each message before the 250; see runbooks/copies.md.
# - prefer: if none does in time, accept the message and copy it later;
# - require: if none does, answer 451;
# - local: make no copies.
copies: prefer

# Silence after which other members deliver this node's mail. Default: 5s with etcd; otherwise only after `chappe
# force-leave`. One of two members waits 5s more. If it starts alone, its own earlier mail also waits this long.
#take-over-after: 15m              # [restart]

# Use of etcd. auto: in a new cluster of three or more; none: not until `chappe coordinator auto`; etcd: always.
coordinator: auto                  # [restart]

# The etcd that decides take-overs and divides the limits of `pace`.
etcd:                              # [restart]
  # Client URLs of an etcd that you run. Without any, the nodes use the cluster's own etcd.
  endpoints: []

  # The program that a coordinator runs.
  program: etcd

  # Start of all keys. Nodes with the same prefix share their limits.
  prefix: chappe

  # How long the connections of a node that is frozen or cut off stay reserved for it.
  linger: 5m

  # CA certificates (PEM) of the `endpoints`. Default: the system's CA store.
  #authorities: etcd/ca.pem

  # Client certificate (PEM), if the `endpoints` demand one.
  #certificate: etcd/client.pem

  # Its private key (PEM).
  #key: etcd/client.key

# DKIM signatures; see runbooks/dkim.md.
dkim:
  # The node signs its clients' mail with each key DOMAIN/SELECTOR.key in this directory whose domain is in From.
  # `chappe dkim new DOMAIN` creates a key. Default: `dkim` beside this file.
  #directory: dkim

# ARC seals, so that later servers can trust this node's checks; see runbooks/changes.md.
arc:
  #domain: example.org             # its RSA key in `dkim.directory` seals all mail from outside

# Subject tags, banners, disclaimers and header edits. All rules that match apply; see runbooks/changes.md.
#changes:
#  external:                       # any name for the rule
#    direction: incoming           # incoming, outgoing, internal or forwarded; one or several [required]
#    senders: []                   # addresses and domains in From; empty means all
#    except-senders: []            # mail from outside is excepted only if it is authenticated
#    recipients: []                # addresses and domains; empty means all
#    except-recipients: []         # addresses and domains
#    first-contact: false          # only mail from senders that are new to the filter
#    subject-tag: "[EXTERNAL]"     # text before the subject
#    banner: This message is from outside. # text above the message, or {file: PATH}
#    banner-html: <p>This message is from outside.</p> # the same for HTML; default: the text
#    disclaimer: Example Ltd       # text below the message, or {file: PATH}
#    disclaimer-html: <p>Example Ltd</p> # the same for HTML; default: the text
#    add-headers: {X-Origin: outside} # they replace fields of the same name
#    remove-headers: []            # names; `*` may end a name
#    hide-client: false            # leave the client out of the node's Received header
#    break-dkim: false             # change mail to other domains even if that breaks its author's signature

# Sender rewriting, so that forwarded mail passes SPF; see runbooks/forwarding.md.
srs:
  #domain: srs.example.org         # domain of the rewritten senders; its MX and SPF records must name your nodes.
  #                                # Without it, SRS is off
  #secret-file: srs.secret         # one secret per line, the same on all nodes; the first one signs
  except: []                       # your sender domains, besides `relay.domains`, `hostname` and those with a DKIM key
  hash-length: 8                   # characters of the signature; PostSRSd uses 4
  lifetime: 21d                    # how long bounces are accepted

# Bounces and complaints from other hosts, and the suppression list; see runbooks/bounces.md.
bounces:
  suppress: false                  # refuse outgoing mail for addresses that do not exist or whose owners have
                                   # complained
  on-suppressed: refuse            # refuse a suppressed recipient, or accept, drop and report it; a tenant or an
                                   # account can differ
  senders: []                      # only for mail from envelope senders in these domains; default: all outgoing mail
  addresses: []                    # the node reads and discards mail for these addresses and their VERP forms
  domains: []                      # the same for all addresses in these domains
  feedback-addresses: []           # the same; also sent as CFBL-Address in signed mail from their domains
  #secret-file: bounces.secret     # one secret per line, the same on all nodes; the first one signs the ids in outgoing
  #                                # mail
  after-bounce: 180d               # how long a bounce suppresses an address
  after-complaint: forever         # how long a complaint does
  entries: 10000000                # size limit of the list, which tenants together may double; an entry needs up to 64
                                   # bytes of memory

# Your own name on the mail of all clients, for the feedback loops of Gmail and Yahoo; see runbooks/bounces.md.
provider:
  #domain: news.example.org        # its DKIM keys add a second signature, which covers a Feedback-ID with tenant and
  #                                # mailing
  #return-path: bounces@news.example.org # an envelope sender that each client may use; the node reads its bounces

# What happens if a tenant's mail of the last 24 hours has too many complaints or bounces; see runbooks/figures.md.
tenant-watch:
  # Complaints, as a share of the delivered recipients.
  complaints:
    warn: 0.3%                     # above this, `chappe status` warns
    move: never                    # above this, the tenant gets `pool`
    pause: never                   # above this, its mail waits until an operator resumes it

  # Bounces for addresses and domains that do not exist, as a share of the finished recipients.
  bounces:
    warn: 5%                       # above this, `chappe status` warns
    move: never                    # above this, the tenant gets `pool`
    pause: never                   # above this, its mail waits until an operator resumes it

  min-recipients: 1000             # a tenant with fewer recipients is not judged
  #pool: doubtful                  # where `move` puts a tenant

# DNS lookups.
dns:                               # [restart]
  # Resolvers to forward queries to, such as [10.0.0.53, 127.0.0.1:5353]. If empty, the node resolves names itself. In
  # both cases it validates DNSSEC itself, so the resolvers must support DNSSEC.
  forward: []

  # Internal zones and their name servers.
  #stub-zones:
  #  corp.example: ["10.0.0.53"]

  # Fixed addresses for host names, used instead of DNS.
  #hosts:
  #  relay.corp.example: 10.0.0.25

  # Concurrent DNS lookups; further ones wait. A lookup stops counting after 1s without an answer. Default: 256, growing
  # to 1024 from 16 to 64 cores.
  #lookups: 256

  # File with the DNSSEC root key (Debian package dns-root-data), or none to turn validation off.
  trust-anchor: /usr/share/dns/root.key

# Domains whose MX, SPF, DKIM and DMARC records `chappe doctor` checks, with the node's A and PTR records.
check-records: []

# Storage of the mail queue.
queue:                             # [restart]
  ledger-size: 1GiB                # disk space for the message history that `chappe explain` shows
  ledger-age: 14d                  # how long that history is kept
  #ledger-disk-percent: 25         # its largest share of the file system, up to 50; default: a sixteenth

  # Size of the store's write-ahead log, from 4MiB to 128MiB. The store writes new mail to this log first. When the log
  # is full, the store moves its data to table files, so this does not limit the size of the queue. With a smaller log
  # the node starts faster after a crash, but writes to table files more often.
  log-size: 128MiB

  content-buffer: 32MiB            # write buffer for message content; mail that is delivered before the buffer fills is
                                   # written only to the write-ahead log
  block-cache: 16MiB               # memory for the store's read cache

# Access for the `chappe` command and for monitoring.
admin:                             # [restart]
  socket: /run/chappe/admin.sock   # Unix socket that the `chappe` command connects to
  group: chappe                    # group that may use the socket; `user` must be a member
  metrics: none                    # address of /metrics, /healthz/live and /healthz/ready, such as 127.0.0.1:9125

  # The web page; see runbooks/web.md. A reload applies all changes except those of `address` and `tls`.
  web:
    # Without it, the node serves no page.
    #address: 127.0.0.1:8025

    # HTTPS with `tls.certificates`. Default: true, unless the address is loopback.
    #tls: true

    proxies: []                    # reverse proxies that set X-Forwarded-For

    # Who may log in: accounts, or users of LDAP or Dovecot, as view, help-desk or administrator.
    #roles:
    #  anna: administrator
    #  ben: help-desk

    # Roles for the groups of `authentication.ldap`.
    #groups:
    #  "cn=mail-admins,dc=example,dc=org": administrator

    require-totp: false            # refuse accounts that have no key from `chappe account totp`

    # Single sign-on with OpenID Connect; see runbooks/logins.md.
    #oidc:
    #  issuer: https://login.example.org # exactly as the provider writes it [required]
    #  client-id: chappe           # the application's ID at the provider [required]
    #  client-secret-file: secrets/client # contains only the secret; mode 0600
    #  authorities: tls/provider.pem # default: `tls.server-authorities`
    #  page-url: https://mx.example.org:8025/ # also the redirect URI at the provider [required]
    #  scope: openid profile email # some providers also need `groups`
    #  groups-claim: groups        # the claim that lists groups or roles
    #  groups:                     # roles by group
    #    mail-admins: administrator
    #  users:                      # roles by verified address, or by subject
    #    vera@example.org: view

    # Client certificates that log in without a password: a name from `roles`, and its SHA-256.
    #certificates:
    #  anna: 0123abcd0123abcd0123abcd0123abcd0123abcd0123abcd0123abcd0123abcd

    session: 12h                   # how long a login lasts

    # Record subjects in the history and the event log, for the search. Default: true if `address` is set.
    #subjects: true

    name: Chappe                   # the name at the top of the page
    #logo: logo.svg                # an SVG, PNG, JPEG or WebP file beside the name
    mail-hosts: []                 # names that customers get for MX and SMTP; default: each `hostname`

    # Your SPF record, which customers include in theirs. Default: they get the addresses.
    #spf-include: spf.example.org

# Address and ports for cluster traffic. The node opens them only after `chappe init` or `chappe join`.
cluster:                           # [restart]
  # This node's address. Default: the one given with --address, or the one that routes to the cluster.
  #address: 10.0.0.11

  # First of five ports: gossip, queue handover, joining, and two for `chappe rotate-link-key`. A coordinator also uses
  # the next two for etcd.
  port: 7946

  # The rack or data centre. Copies go to a member in another zone.
  #zone: west

  # Where a silent member is looked up, if all addresses can change at once. {name} is its name up to the first dot.
  #lookup: "{name}.mail.internal"

# Event log.
events:                            # [restart]
  file: /var/log/chappe/events.jsonl # file with one JSON object per line, or none
  waiting: 8MiB                    # buffer for unwritten events; if it is full, events are dropped and counted
  webhook-backlog: 1000000         # events that may wait on disk for one webhook; beyond it, the oldest are dropped

# Stopping the node.
shutdown:
  grace: 30s                       # time after SIGTERM until running transactions and deliveries are aborted
  park: 2m                         # time after a planned stop in which the other members neither take over nor copy
                                   # again
  leave: false                     # at SIGTERM, hand the queue over and leave the cluster

# Settings for single nodes, by the name in `chappe members`; see runbooks/configuration.md. They override those above.
# With this section, the default of `hostname` is the machine's name.
#nodes:
#  mx2.example.org:
#    event-loops: 8
#    listeners: {mx: {address: "192.0.2.2:25"}}
