# What the replies of other mail servers mean. An upgrade replaces this file: put your own entries into
# `delivery.replies` and `pace.rules` of chappe.yaml. They have the same form, and come before these.
# `delivery.replies.without` leaves entries of this file out, by name. See runbooks/replies.md.
#
# In each table, the first entry that matches decides. An entry matches if the reply has
#   codes:    one of these codes (550, 5.7.1; x stands for any number: 5xx, x.2.x), and
#   texts:    one of these phrases, and
#   with:     one of these too, and
#   unless:   none of these.
# Phrases match whole words. Case, punctuation and mail addresses in the reply do not count.

# Does the host refuse our source address? Then a pool defers the message, and sends it from another address.
# In doubt the answer is no, because no reply code says so: X.7.1 stands for every policy.
blocks:
  about-mailbox: {codes: [x.1.1, x.2.x], block: false}
  about-content: {texts: [using spam pattern], block: false}

  microsoft-banned: {codes: [5.7.511, 5.7.708]}
  microsoft-listed: {texts: [banned sending ip, network is on our block list, traffic not accepted from this ip]}
  google-reputation: {texts: [low reputation of the sending ip, ip you're using to send mail is not authorized]}
  # RFC 7372 §3.3: the address has no valid reverse name. With 4.7.25, the host's own lookup may have failed.
  no-reverse-name: {codes: [5.7.25]}
  proofpoint: {texts: [ipcheck.proofpoint.com, support.proofpoint.com/dnsbl-lookup.cgi]}
  orange: {texts: [client host blocked for spamming, adresse ip source bloquee]}
  comcast:
    texts: [block for spam, BL000000, BL000001, BL000010, BL000011, BL000100, BL000101, BL000110, BL000111, ES000001,
      ES000010]
  godaddy: {texts: [IB103, IB104, IB105, IB106, IB110, IB111, IB112, IB113]}
  mimecast: {texts: [host network not allowed]}
  free: {texts: [too many spams from your ip]}

  about-other-things:
    texts: [greylisted, graylisted, greylisting, grey listed, gray listed, not listed, spf, dmarc,
      message has been blocked, message is blocked, mail has been blocked]
    block: false
  # Some DNS lists are about domains.
  dns-list:
    texts: [blocked using, dnsbl, rbl, spamhaus, spamcop, barracudacentral]
    unless: [sender address, helo, domain, url, uri, link, dbl, surbl, uribl]
  # Hosts also use these phrases about senders and content.
  address-listed:
    texts: [blocked using, dnsbl, rbl, spamhaus, spamcop, barracudacentral, listed, blacklist, blacklisted, black list,
      blocklist, blocklisted, block list, denylist, poor reputation, bad reputation, permanently deferred, is blocked,
      has been blocked]
    names-address: true
  client-listed:
    texts: [listed, blacklist, blacklisted, black list, blocklist, blocklisted, block list, denylist, poor reputation,
      bad reputation, permanently deferred, is blocked, has been blocked]
    with: [client host, ip]
    unless: [blocked using, dnsbl, rbl, spamhaus, spamcop, barracudacentral]

# The class of a bounce. If no entry matches, the status code decides.
# `invalid-recipient` and `inactive-mailbox` suppress the address, so they come after all that blame something else.
classes:
  sender-refused:
    class: invalid-sender
    texts: [sender address, sender verify, sender verification, sender domain, domain of sender, invalid sender,
      unknown sender, sender unknown, sender rejected, sender denied, from address]
  not-authenticated:
    class: authentication
    texts: [dmarc, spf, dkim, unauthenticated, reverse dns, ptr record]
  spam-pattern: {class: spam-content, texts: [using spam pattern]}
  client-refused:
    class: spam-block
    texts: [blacklist, blacklisted, blocklist, blocklisted, block list, black list, dnsbl, rbl, spamhaus, spamcop,
      reputation, blocked using, banned sending ip, your ip, client host]
  spam: {class: spam-content, texts: [spam, unsolicited, phishing, junk mail]}
  content-refused:
    class: content
    texts: [virus, malware, attachment, too large, too big, message size, content denied, content rejected]
  over-quota:
    class: mailbox-full
    texts: [quota, overquota, mailbox full, mailbox is full, out of storage, insufficient storage]
  no-route:
    class: routing
    texts: [relay access denied, relaying denied, relaying disallowed, relay not permitted, unable to relay, mail loop,
      unrouteable address, unroutable address]
  no-domain:
    class: bad-domain
    texts: [domain not found, no such domain, domain does not exist, host not found, name not found, null mx, nxdomain]
  local-policy:
    class: policy
    texts: [rate limit, frequency limited, receiving mail at a rate, too many, not authorized, not allowed, policy]

  # `certain`: the provider sends this only for a dead address. It also counts after DATA, with a code such as 552,
  # and in spite of `doubts`.
  yahoo-unknown:
    class: invalid-recipient
    texts: [dd this user doesn't have a, requested mail action aborted mailbox not found]
    certain: true
  yahoo-not-found: {class: invalid-recipient, texts: [552 1], with: [mailbox not found], certain: true}
  yahoo-disabled:
    class: inactive-mailbox
    texts: [mailbox is disabled 554.30, this account has been disabled or discontinued]
    certain: true
  outlook-unknown: {class: invalid-recipient, texts: [mailbox unavailable], with: [S2017062302], certain: true}
  exchange-online-unknown:
    class: invalid-recipient
    codes: [5.4.1]
    texts: [recipient address rejected access denied]
    certain: true
  exchange-online-marked:
    class: invalid-recipient
    texts: [recipient address rejected access denied]
    with: [AS(201806281), aka.ms/EXOSmtpErrors]
    certain: true
  # Postfix begins each refusal of a recipient with "Recipient address rejected", whatever the cause is.
  cisco-unknown:
    class: invalid-recipient
    codes: [5.1.0]
    texts: [address rejected]
    unless: [recipient address rejected]

  mailbox-disabled:
    class: inactive-mailbox
    texts: [account is disabled, account disabled, account has been disabled, mailbox disabled, mailbox is disabled,
      mailbox has been disabled, reach is disabled, reach is inactive, inactive mailbox, inactive user,
      inactive email address, account is inactive, mailbox is inactive, no longer active, deactivated, discontinued]
  recipient-unknown:
    class: invalid-recipient
    texts: [user unknown, unknown user, user is unknown, no such user, no such local user, no such recipient,
      no such mailbox, no such address, no such account, no such person, unknown recipient, recipient unknown,
      addressee unknown, unknown mailbox, mailbox unknown, unknown local part, invalid recipient, invalid mailbox,
      recipient not found, recipientnotfound, recipnotfound, user not found, mailbox not found, address not found,
      account not found, no mailbox here, no mailbox by that name, user does not exist, user not exist,
      mailbox does not exist, address does not exist, account does not exist, reach does not exist,
      recipient does not exist, user doesn't exist, user doesn't have, not a valid mailbox, unknown or illegal alias,
      not listed in domino directory, not listed in public name address book]

# These overrule a class that suppresses. They are too general to overrule any other class.
doubts:
  perhaps-sender:
    class: invalid-sender
    texts: [your account, your mailbox, your address, sending account, sender account, sender's, sending user,
      sender is, sender not, return path, reverse path]
  perhaps-login: {class: authentication, texts: [authentication, authenticate, authenticated, auth, login, log in]}
  perhaps-full:
    class: mailbox-full
    texts: [storage, is full, disk full, disk space, pleine, voll, lleno, llena, piena, cheia]
  perhaps-expired: {class: expired, texts: [retry timeout, queue too long]}
  perhaps-policy:
    class: policy
    texts: [service refused, service refuse, denied, disallowed, prohibited, blocked, banned, not permitted,
      preferences, filtered by]
  not-sure:
    class: other
    texts: [temporary, temporarily, later, until, lookup failure, lookup failed, lookup error, greylisted,
      possible reason, possible reasons, possible cause, possible causes, following reasons, may be, might, perhaps,
      either, server is down]

# A reply or a report with these suppresses nobody. Its class stays as it is.
other-causes:
  expiry:
    texts: [retry timeout, retry time, queue too long, too long in, expired, timed out, long failure period, deferred,
      giving up after, gave up after, could not be delivered for, could not deliver for]
  forwarding: {texts: [generated from, expanded from, forwarded to]}

# A smarthost refuses the account that the node sends with, and not the message. The mail is deferred, and the route pauses.
#   at:       only at these stages (login, mail, rcpt, data). At RCPT, general phrases are often about the recipient.
#   pause:    false if the reply may also be about one sender or recipient. Alone, it then defers only its message.
logins:
  # The limit of one sender must not stop the others.
  google-sender-quota: {texts: [relay limit exceeded for user], pause: false}
  google-quota: {texts: [user sending limit exceeded, user sending quota exceeded, relay limit exceeded]}
  google-locked: {texts: [too many login attempts, log in via your web browser, log in with your web browser]}
  microsoft-quota: {texts: [SubmissionQuotaExceededException, tenant has exceeded, tenant exceeded]}
  microsoft-daily-limit: {codes: [5.1.90, 5.7.232, 5.7.233, 5.7.236]}
  # The mailbox keeps a copy of each message that it sends.
  microsoft-mailbox-full: {texts: [STOREDRV.Submission], with: [QuotaExceededException, MapiExceptionShutoffQuotaExceeded]}
  microsoft-suspended:
    texts: [bad outbound sender, OutboundSpamException, AccountSuspendedException, InvalidLicenseException,
      sender throttled due to continuous, SmtpClientAuthentication is disabled, not recognized as a valid sender]
  microsoft-not-logged-in: {codes: [5.7.57, 5.7.139, 5.7.705, 5.7.708]}
  not-logged-in: {texts: [sasl login name rejected, smtp auth is required, unauthenticated senders not allowed]}
  amazon-quota: {texts: [daily message quota exceeded]}
  amazon-suspended: {texts: [sending paused, sending suspended], unless: [configuration set]}
  no-credits: {texts: [maximum credits exceeded, insufficient credits, not enough credits, out of credits]}
  mailgun-suspended: {texts: [is not allowed to send], with: [limit, probation, disabled, activate your]}
  zoho-suspended: {texts: [unusual sending activity]}

  plesk-quota: {texts: [number of allowed outgoing messages]}

  account-quota:
    codes: [5xx]
    texts: [sending limit, sending limits, sending quota, send limit, send quota, submission quota, relay quota]
    with: [your, account, daily, hourly, monthly]
    unless: [size, per message, too many recipients, sender, domain, address rejected]
  account-suspended:
    texts: [your account, your smtp account, sending account]
    with: [suspended, disabled, locked, deactivated, paused, frozen, quota, under review, not yet activated]
    unless: [size, attachment, content, suppression, sender, domain, address rejected, 5.2.1, 5.2.2]

  perhaps-sending-quota:
    codes: [5xx]
    texts: [sending limit, sending limits, sending quota, send limit, send quota, submission quota, relay quota,
      outgoing limit, outbound limit, exceeded your, reached your, max emails per hour, rate limit, ratelimit, overlimit,
      too many messages, policy rejection quota]
    unless: [size, per message, connection, session, too many recipients, 5.2.1, 5.2.2]
    pause: false
  perhaps-periodic-quota:
    codes: [5xx]
    texts: [daily, hourly, monthly, per day, per hour, per month, 24 hours]
    with: [limit, limits, quota, too many]
    unless: [size, mailbox, receiving, receive, recipient's, recipient has, this recipient, 5.2.1, 5.2.2]
    pause: false
  perhaps-quota: {at: [login, mail], codes: [5xx], texts: [quota], unless: [size], pause: false}
  perhaps-sending-suspended:
    texts: [outgoing mail, sending, your account, sender account]
    with: [suspended, paused, disabled, locked, account is blocked, account has been blocked]
    unless: [suppression, mailbox, 5.2.1]
    pause: false
  perhaps-suspended:
    at: [login, mail, data]
    texts: [account]
    with: [suspended, disabled, locked, deactivated, paused, frozen]
    unless: [recipient, mailbox, tried to reach, discontinued, delivery error dd, 5.2.1]
    pause: false
  # Google also sends the second one for a sender whose domain is not registered.
  perhaps-client: {codes: [5xx], texts: [client host rejected, invalid credentials for relay], pause: false}

# The limits of one login at a smarthost, in the form of `pace.limits`. They apply to a route with `credentials` and one of
# these hosts, or else with this name in `oauth.provider`. An entry for the host in `pace.limits` replaces them.
smarthosts:
  microsoft: {hosts: [smtp.office365.com, smtp-legacy.office365.com, smtp-mail.outlook.com], connections: 3, rates: [30/m]}
  google: {hosts: [smtp.gmail.com, smtp.googlemail.com], rates: [2000/d]}
  # The limits above do not apply to these services of the same providers.
  high-volume: {hosts: [smtp-hve.office365.com, smtp-relay.gmail.com]}

# Replies that mean "slow down". They have the form of `pace.rules`, so a text also matches a part of a word.
# They apply only to MX hosts, and not to replies about one mailbox, whose limit must not delay the others.
# None of them pauses, and a single reply begins none.
#   blames:   address (the default), domain (the sender's) or link. Only that is slowed. The first entry that matches decides.
pace:
  google-domain:
    codes: [4.7.28, 4.7.0]
    texts: [your dkim domain, your spf domain, reputation of the sending domain]
    blames: domain
    threshold: 3/10m
    rates: [20/m]
    for: 15m
  # The sender's SPF, DKIM or DMARC has failed. One customer's wrong DNS record must not stop the others.
  google-authentication:
    codes: [4.7.26, 4.7.27, 4.7.30, 4.7.32]
    blames: domain
    threshold: 3/10m
    rates: [20/m]
    for: 15m
  comcast-domain:
    texts: [rl000010]
    blames: domain
    threshold: 3/10m
    rates: [20/m]
    for: 15m
  google-link:
    codes: [4.7.28, 4.7.0]
    texts: [your url domain, the links within, same message-id]
    blames: link
    threshold: 3/10m
    rates: [20/m]
    for: 15m
  google-rate:
    codes: [4.7.28]
    threshold: 3/10m
    connections: 2
    rates: [60/m]
    for: 15m
  # Exchange Online defers an address whose volume has grown suddenly.
  microsoft-busy:
    codes: [4.7.500, 4.7.650, 4.7.651, 4.7.652, 4.7.653]
    threshold: 3/10m
    connections: 2
    rates: [60/m]
    for: 15m
  yahoo-volume:
    texts: ["[tss04]", "[tss05]", "[ipts04]", "[ipts05]", "[ts01]", "[ts02]",
      temporarily deferred due to unexpected volume]
    threshold: 3/10m
    connections: 2
    rates: [60/m]
    for: 15m
  # Comcast, Tencent and Outlook.com.
  address-rate:
    texts: [rl000001, rl000002, rl000003, ip frequency limited, connection frequency limited, rp-001, rp-002, rp-003,
      rate limited due to ip reputation]
    threshold: 3/10m
    connections: 2
    rates: [60/m]
    for: 15m
  # Orange, La Poste, GoDaddy and Comcast. "Too many connections" alone may only mean that the host is busy.
  too-many-connections:
    texts: ["too many connections, slow down", too many sessions from this ip, too many sessions opened]
    threshold: 3/10m
    connections: 2
    for: 15m

# Suffixes of MX host names. If `delivery.providers` has one of these names, all its hosts belong to it, unless
# chappe.yaml gives them to another provider.
providers:
  microsoft: [mail.protection.outlook.com, olc.protection.outlook.com, mx.microsoft, mail.eo.outlook.com]
  google: [google.com, googlemail.com, smtp.goog]
  yahoo: [yahoodns.net]
  apple: [mail.icloud.com]
  orange: [orange.fr]
  gmx: [gmx.net]
  netease: [netease.com]
  tencent: [qq.com]
  mail-ru: [mail.ru]
  zoho: [zoho.com, zoho.eu, zoho.in]
  godaddy: [secureserver.net]
