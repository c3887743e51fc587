# Run `sudo chappe setup` to replace this file, or edit it. `man chappe.yaml` explains all settings.
hostname: mx.example.org             # this node's name in public DNS
postmaster: postmaster@example.org   # an address that somebody reads

relay:
  networks: [127.0.0.1, "::1"]       # clients that may send to anybody
  domains:                           # everybody may send to these
    example.org:
      recipients: [anna, bob]
      route: {smarthost: 10.0.0.25:25}

listeners:
  - {kind: mx, address: ["0.0.0.0:25", "[::]:25"]}
  - {kind: inside, address: 127.0.0.1:2525}   # for programs on this machine

authentication:
  accounts: accounts                 # the file of `chappe account add`
  mechanisms: [SCRAM-SHA-256, EXTERNAL, PLAIN, LOGIN]   # Debian's mutt fails with SCRAM-SHA-256-PLUS

filter:
  mode: on
  hosts: {mode: on}                  # restrict infected machines and stolen accounts
  campaigns: {mode: on}              # hold spam campaigns

delivery:
  providers:                         # the hosts of one provider share its limits
    mail.protection.outlook.com: microsoft
    google.com: google
    yahoodns.net: yahoo
    mail.icloud.com: apple
