// swift-tools-version: 6.2
import Foundation
import PackageDescription

// Every target, lowest floor first. A target imports only targets of lower floors; `TidyTests` checks that.
// The subject of a target is the folder that it lies in: `Sources/SUBJECT/NAME`.

let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let hummingbird: Target.Dependency = .product(name: "Hummingbird", package: "hummingbird")
let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")
let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let log: Target.Dependency = .product(name: "Logging", package: "swift-log")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")

/// Values that every target shares, and the C libraries.
let ground: [Target] = [
    cLibrary("COpenSSL"),
    cLibrary("CCrypt"),
    cLibrary("CUnbound"),
    cLibrary("CRocksDB"),
    cLibrary("COctets"),
    cLibrary("CZeroMQ"),
    cLibrary("CLibevent"),
    cLibrary("CArchive"),
    cLibrary("CHyperscan"),
    cLibrary("CIconv"),
    cLibrary("CMagic"),
    cLibrary("CPSL"),
    cLibrary("CSeccomp"),
    cLibrary("CSpawn"),
    cLibrary("CTCMalloc"),
    cLibrary("CZlib"),
    cLibrary("CCurl"),
    cLibrary("CLDAP"),
    cLibrary("CMaxMind"),
    cLibrary("CZstd"),
    // Addresses, ids, replies, times
    library(0, "MailValues"),
]

/// Protocols and encodings, without I/O.
let formats: [Target] = [
    // Vector loops over octets, and prefetching
    library(1, "OctetKernels", on: ["COctets"]),
    // SMTP and LMTP sessions as state machines
    library(1, "SMTPProtocol", on: ["MailValues"]),
    // Header fields, MIME, delivery reports
    library(1, "MessageFormat", on: ["MailValues"]),
    // DNS names and records
    library(1, "DNSRecords", on: ["MailValues"]),
    // Replicated facts and how they merge
    library(1, "ReplicatedFacts", on: ["MailValues"]),
    // Digests, signatures, SCRAM
    library(1, "Cryptography", on: ["COpenSSL", "CCrypt", "MailValues"]),
    // Findings and other values of the filter
    library(1, "FilterValues", on: ["MailValues"]),
    // How services reach the other members
    library(1, "ClusterInterface", on: ["MailValues"]),
    // Text in any character set to UTF-8
    library(1, "Charsets", on: ["CIconv"]),
    // Registrable domains
    library(1, "PublicSuffixes", on: ["CPSL"]),
    // HTTP requests and responses
    library(1, "HTTPMessages"),
    // Events and metrics
    library(1, "Telemetry", on: ["MailValues"]),
    // Requests and responses of the admin API
    library(1, "AdminProtocol", on: ["MailValues"]),
]

/// Decisions, without I/O.
let engines: [Target] = [
    // Many patterns in one pass
    library(2, "PatternMatching", on: ["CHyperscan", "OctetKernels"]),
    // SPF, DKIM, DMARC and ARC
    library(2, "MailAuthentication", on: ["MailValues", "MessageFormat", "DNSRecords", "Cryptography"]),
    // Text, links and parts of a message
    library(
        2, "MessageAnalysis",
        on: ["MailValues", "MessageFormat", "Cryptography", "FilterValues", "Charsets", "PublicSuffixes"]),
    // Subject tags, banners, disclaimers and header edits
    library(
        2, "MessageChanges", on: ["MailValues", "MessageFormat", "FilterValues", "Charsets", "Cryptography"]),
    // DNS lists and local lists
    library(
        2, "BlockLists",
        on: [
            "ClusterInterface", "MailValues", "DNSRecords", "ReplicatedFacts", "Cryptography", "FilterValues",
            "AdminProtocol",
        ]),
    // The clamd and ICAP protocols
    library(2, "VirusProtocols", on: ["MailValues", "FilterValues", "AdminProtocol"]),
    // Spam campaigns
    library(2, "Campaigns", on: ["MailValues", "OctetKernels", "ReplicatedFacts"]),
    // Reputation and blocks of hosts and accounts
    library(2, "Reputation", on: ["MailValues", "ReplicatedFacts"]),
    // Relay permissions, aliases, routes, SRS and VERP
    library(2, "RoutingPolicy", on: ["MailValues", "SMTPProtocol", "Cryptography"]),
    // DANE, MTA-STS and TLS reports
    library(2, "TransportSecurity", on: ["MailValues", "DNSRecords"]),
    // What replies mean, reports from other hosts, entries of the suppression list
    library(2, "Bounces", on: ["MailValues", "MessageFormat", "Cryptography", "AdminProtocol"]),
    // Requests of the HTTP injection API, and the messages that they describe
    library(
        2, "Injection",
        on: ["MailValues", "SMTPProtocol", "MessageFormat", "Cryptography", "HTTPMessages", "AdminProtocol"]),
    // What hosts and accounts of our own usually send, and signs of abuse
    library(2, "HostProfiles", on: ["MailValues", "ReplicatedFacts", "FilterValues", "AdminProtocol"]),
    // The milter and spamd protocols
    library(2, "MilterAndSpamdProtocols", on: ["MailValues", "MessageFormat", "FilterValues"]),
    // Options and input of `sendmail`
    library(2, "LocalSubmission", on: ["MailValues", "SMTPProtocol", "MessageFormat"]),
    // Admission, failure detection, gossip
    library(2, "Membership", on: ["MailValues", "ReplicatedFacts", "Cryptography", protobuf]),
    // Pools of source addresses
    library(2, "SourceAddresses", on: ["MailValues", "SMTPProtocol"]),
    // Limits for providers and tenants, warm-up
    library(2, "Pacing", on: ["MailValues", "AdminProtocol"]),
    // Counts of outgoing mail, and the rule for a tenant's complaints and bounces
    library(2, "Figures", on: ["MailValues", "Telemetry", "AdminProtocol", "PublicSuffixes"]),
    // Settings of Postfix, KumoMTA and PowerMTA, turned into ours
    library(2, "ConfigurationImport", on: ["MailValues"]),
    // Envelopes, scheduling, concurrency limits
    library(2, "QueueEngine", on: ["Telemetry", "MailValues", "SMTPProtocol"]),
]

/// The filter's checks of a whole message and its decision, without I/O.
let checks: [Target] = [
    // Rules for headers, text and links
    library(
        3, "ContentRules",
        on: ["MailValues", "FilterValues", "PatternMatching", "MessageAnalysis", "OctetKernels"]),
    // The shipped classifier, and the one that learns
    library(
        3, "SpamModel",
        on: [
            "MailValues", "ReplicatedFacts", "Cryptography", "FilterValues", "AdminProtocol",
            "MessageAnalysis", "OctetKernels",
        ]),
    // Messages that look alike
    library(
        3, "CampaignDetection", on: ["MailValues", "ReplicatedFacts", "Cryptography", "MessageAnalysis"]),
    // Evidence that a host relays for strangers
    library(
        3, "OpenRelays",
        on: [
            "ClusterInterface", "MailValues", "DNSRecords", "ReplicatedFacts", "FilterValues",
            "AdminProtocol", "MessageAnalysis",
            "BlockLists", "Reputation",
        ]),
    // Allow and block entries, greylisting
    library(
        3, "SenderPolicy", on: ["ClusterInterface", "MailValues", "Cryptography", "FilterValues", "Bounces"]),
    // Scores, thresholds, actions
    library(3, "FilterPolicy", on: ["MailValues", "MessageFormat", "FilterValues"]),
]

/// The ways of a message. They reach sockets and disks through protocols.
let flows: [Target] = [
    // From the first octet to the queue
    library(
        3, "Intake",
        on: [
            "MailValues", "SMTPProtocol", "MessageFormat", "DNSRecords", "Cryptography", "FilterValues",
            "Telemetry", "MailAuthentication", "Campaigns", "Reputation", "RoutingPolicy", "QueueEngine",
            "MilterAndSpamdProtocols", "MessageChanges", "Charsets", "PublicSuffixes", "MessageAnalysis",
            "AdminProtocol", "HTTPMessages", "Injection",
        ]),
    // From the queue to the next hop
    library(
        3, "Delivery",
        on: [
            "Bounces", "MessageChanges",
            "MailValues", "SMTPProtocol", "MessageFormat", "DNSRecords", "Telemetry", "MailAuthentication",
            "RoutingPolicy", "TransportSecurity", "SourceAddresses", "Pacing", "QueueEngine", deque,
        ]),
    // From a leaving node to its receivers
    library(3, "HandoverProtocol", on: ["MailValues", "QueueEngine", protobuf]),
]

/// Threads and files, for the targets that do I/O.
let system: [Target] = [
    // Hummingbird's routers on connections that the node accepts itself
    library(
        4, "HTTPServing",
        on: ["MailValues", "HTTPMessages", nioCore, nioPosix, nioEmbedded, nioHTTP1, hummingbird, log]),
    // Socket addresses for system calls
    library(4, "Sockets", on: ["MailValues"]),
    // Connections to milters, scanners and other programs
    library(4, "PeerSockets", on: ["MailValues", nioCore, nioPosix]),
    // Named threads
    library(4, "Threads"),
    // Periodic loops, wake-ups and timeouts
    library(4, "Timers"),
    // Other programs as child processes
    library(4, "ChildProcesses", on: ["CSpawn"]),
    // Bounded reading and durable writing of whole files
    library(4, "SmallFiles"),
    // Tenants, domains and accounts as objects, and what they mean for mail
    library(
        4, "CustomerObjects",
        on: [
            "PublicSuffixes", "QueueEngine", "MailValues", "Pacing", "SMTPProtocol", "DNSRecords",
            "Cryptography",
            "FilterValues",
            "AdminProtocol",
            "MailAuthentication", "RoutingPolicy", "TransportSecurity", "SenderPolicy", "FilterPolicy",
            "Intake",
        ]),
    // What a tenant sees of events and queued mail
    library(4, "TenantViews", on: ["MailValues", "Telemetry", "AdminProtocol", "QueueEngine"]),
    // Versions for the records that are stored as JSON
    library(4, "StoredRecords", on: ["QueueEngine"]),
    // The protocol, the context and the list of a node's services
    library(
        4, "Services", on: ["ClusterInterface", "MailValues", "Telemetry", "AdminProtocol", "QueueEngine"]),
    // RocksDB's file formats, read without the library
    library(4, "StoreFiles", on: ["CRocksDB", "CZstd", "MailValues"]),
]

/// Sockets, RocksDB, ZeroMQ and the operating system.
let inputOutput: [Target] = [
    // SMTP connections and TLS
    library(
        5, "SMTPTransport",
        on: [
            "COpenSSL", "CLibevent", "MailValues", "SMTPProtocol", "Cryptography", "Threads", "SmallFiles",
            "Sockets",
        ]),
    // The validating resolver
    library(
        5, "DNSResolution",
        on: ["CLibevent", "CUnbound", "MailValues", "DNSRecords", "SmallFiles", "Threads", "Timers"]),
    // The queue in RocksDB
    library(
        5, "QueueStorage",
        on: [
            "CRocksDB", "MailValues", "SMTPProtocol", "QueueEngine", "HandoverProtocol", "Threads",
            "SmallFiles", "StoreFiles", protobuf,
        ]),
    // Encrypted links between members
    library(
        5, "GossipTransport",
        on: ["CZeroMQ", "Cryptography", "MailValues", "Membership", "Threads", "Sockets"]),
    // Who has a dead node's queue, the customers or an address now: etcd, or a vote of the members
    library(
        5, "Agreement",
        on: ["ClusterInterface", "MailValues", "ReplicatedFacts", "QueueEngine", "Timers", "Services"]),
    // Attachments, opened in a sandbox
    library(
        5, "FileInspection",
        on: [
            "CArchive", "CIconv", "CMagic", "CSeccomp", "CZlib", "MessageFormat", "FilterValues",
            "MessageAnalysis", "MailValues", "Threads", "ChildProcesses",
        ]),
    // Clients of clamd and ICAP
    library(
        5, "VirusScanning",
        on: [
            "ClusterInterface", "MailValues", "Cryptography", "FilterValues", "Telemetry", "AdminProtocol",
            "VirusProtocols",
            "SmallFiles", "ChildProcesses", "MessageAnalysis", "PeerSockets",
            "Timers",
        ]),
    // HTTP requests with libcurl
    library(5, "HTTPClient", on: ["CCurl", "MailValues", "TransportSecurity", "Threads", "Timers"]),
    // From a DNS list's answer to an address that is no longer used
    library(
        5, "SourceWatch",
        on: [
            "ClusterInterface", "MailValues", "SMTPProtocol", "DNSRecords", "ReplicatedFacts", "Cryptography",
            "Telemetry",
            "AdminProtocol", "BlockLists", "SourceAddresses", "ChildProcesses", "Threads",
            "Timers", "Services",
        ]),
    // The cache of MTA-STS policies, and the daily TLS reports
    library(
        5, "TLSPolicies",
        on: [
            "CZlib", "MailValues", "SMTPProtocol", "DNSRecords", "Telemetry", "AdminProtocol",
            "TransportSecurity", "QueueEngine", "StoredRecords",
            "Timers", "Services",
        ]),
    // Local mail on its way to the node: the SMTP client of `sendmail`, and the spool
    library(
        5, "LocalMail",
        on: ["MailValues", "SMTPProtocol", "Telemetry", "LocalSubmission", "SmallFiles", "Sockets"]),
    // Searches and binds in LDAP directories
    library(5, "LDAPClient", on: ["CLDAP", "MailValues", "DNSRecords", "Threads", "Timers", "Services"]),
    // The event file
    library(5, "EventRecording", on: ["MailValues", "Telemetry", "Threads"]),
    // Access tokens for smarthosts, and OpenID Connect for the web page
    library(
        5, "OAuth",
        on: [
            "MailValues", "SMTPProtocol", "Cryptography", "AdminProtocol", "TransportSecurity", "SmallFiles",
            "Timers", "Services",
        ]),
    // The admin socket and the metrics port
    library(
        5, "AdminServer",
        on: [
            "TenantViews", "MailValues", "Telemetry", "AdminProtocol", "HTTPServing", nioCore, nioHTTP1,
            hummingbird, log,
            lifecycle,
        ]),
    // Clock, privileges, interfaces, key and account files
    library(5, "HostSystem", on: ["MailValues", "Cryptography", "SmallFiles", "Sockets", "Threads"]),
]

/// The larger parts of a node.
let services: [Target] = [
    // Reading and checking the configuration
    library(
        6, "NodeConfiguration",
        on: [
            "MailValues", "SMTPProtocol", "MessageFormat", "DNSRecords", "Cryptography", "FilterValues",
            "AdminProtocol", "BlockLists", "SenderPolicy", "VirusProtocols", "MailAuthentication",
            "RoutingPolicy", "TransportSecurity", "SourceAddresses", "Pacing", "QueueEngine", "ContentRules",
            "SpamModel", "FilterPolicy", "Intake", "SourceWatch", "SmallFiles", "OAuth", "MessageChanges",
            "SMTPTransport",
            "DNSResolution", "QueueStorage", "FileInspection", "EventRecording", "HostSystem", "Bounces",
            "Injection", "LDAPClient", "HostProfiles", "MilterAndSpamdProtocols", "Timers", "CustomerObjects",
            "Figures",
            yams,
        ]),
    // The client of the admin socket
    library(6, "AdminClient", on: ["MailValues", "AdminProtocol", "TransportSecurity", "HTTPClient"]),
    // Recipients from LDAP, HTTP, the next hop, and files that change
    library(
        6, "RecipientSources",
        on: [
            "MailValues", "SMTPProtocol", "Telemetry", "AdminProtocol", "RoutingPolicy", "TransportSecurity",
            "Intake", "SmallFiles", "Timers", "Services", "HTTPClient", "LDAPClient", "HostSystem",
        ]),
    // Moving a queue between running nodes
    library(
        6, "QueueHandover",
        on: [
            "MailValues", "Telemetry", "QueueEngine", "Delivery", "HandoverProtocol", "QueueStorage",
            "Timers",
        ]),
    // Whole clusters on a virtual clock
    library(
        6, "ClusterSimulation", on: ["MailValues", "ReplicatedFacts", "Cryptography", "Membership", heap]),
    // Shared limits on a virtual clock
    library(6, "LimitSimulation", on: ["MailValues", "Pacing"]),
    // Shared tables, and calls between members
    library(
        6, "ClusterSharing",
        on: [
            "ClusterInterface", "MailValues", "ReplicatedFacts", "Cryptography", "AdminProtocol",
            "Membership",
            "QueueEngine",
            "Timers",
        ]),
    // Passwords that LDAP or Dovecot checks
    library(
        6, "ExternalLogins",
        on: [
            "MailValues", "SMTPProtocol", "Cryptography", "Intake", "PeerSockets", "LDAPClient", "Timers",
            "Services",
        ]),
    // The etcd that the cluster runs itself
    library(
        6, "EtcdService",
        on: [
            "ClusterInterface", "COpenSSL", "MailValues", "FilterValues", "AdminProtocol",
            "TransportSecurity", "Pacing",
            "Threads",
            "SmallFiles", "ChildProcesses", "HTTPClient",
            "Timers", "Sockets",
        ]),
    // The suppression list of all members, and the reader of reports
    library(
        7, "BounceService",
        on: [
            "RoutingPolicy",
            "ClusterInterface", "MailValues", "MessageFormat", "Telemetry", "AdminProtocol", "Bounces",
            "QueueEngine", "Intake", "Delivery", "HostSystem", "ClusterSharing",
            "Timers", "Services",
        ]),
    // From an HTTP request to intake, and the keys that make a repeated request harmless
    library(
        7, "InjectService",
        on: [
            "MailValues", "SMTPProtocol", "HTTPMessages", "Injection", "SMTPTransport", "ClusterInterface",
            "ClusterSharing", "Cryptography", "HostSystem", "QueueEngine", "ReplicatedFacts", "Services",
            "Timers",
        ]),
    // The log that keeps the customer objects equal on all members, and their routes
    library(
        7, "CustomerService",
        on: [
            "Agreement", "DNSRecords", "MailAuthentication", "RoutingPolicy",
            "ClusterInterface", "MailValues", "Telemetry", "AdminProtocol", "Membership", "QueueEngine",
            "CustomerObjects", "StoredRecords", "HostSystem", "ClusterSharing", "Timers", "Services",
        ]),
    // A second copy of each message on another member, and the take-over of a dead member's mail
    library(
        7, "QueueCopies",
        on: [
            "Agreement",
            "ClusterInterface", "MailValues", "Telemetry", "AdminProtocol", "QueueEngine", "HandoverProtocol",
            "ReplicatedFacts", "HostSystem", "ClusterSharing", "Timers", "Services", deque,
        ]),
    // Webhooks, the usage of each tenant, and the figures of outgoing mail
    library(
        7, "CustomerEvents",
        on: [
            "Figures",
            "TenantViews", "ClusterInterface", "MailValues", "DNSRecords", "Cryptography", "Telemetry",
            "AdminProtocol",
            "TransportSecurity", "QueueEngine", "CustomerObjects", "HTTPClient", "HostSystem",
            "ClusterSharing",
            "Timers", "Services", deque,
        ]),
    // One configuration for all members: checking, switching, history and replay
    library(
        7, "SharedConfiguration",
        on: [
            "ClusterInterface", "MailValues", "FilterValues", "Telemetry", "AdminProtocol", "Membership",
            "FilterPolicy", "SmallFiles", "HostSystem", "NodeConfiguration", "ClusterSharing", "Timers",
            "Services",
        ]),
    // Tables, shared files, calls and the log of the customers under faults
    library(
        8, "SharingSimulation",
        on: [
            "CustomerService", "QueueCopies", "QueueStorage", "SourceWatch",
            "ClusterInterface", "MailValues", "ReplicatedFacts", "BlockLists", "Membership", "QueueEngine",
            "ClusterSharing", "ClusterSimulation",
        ]),
    // The running filter
    library(
        7, "FilterService",
        on: [
            "CustomerObjects", "ClusterInterface", "MailValues", "SMTPProtocol", "MessageFormat",
            "DNSRecords", "DNSResolution", "FilterValues",
            "Telemetry",
            "AdminProtocol", "MailAuthentication", "MessageAnalysis", "BlockLists", "SenderPolicy",
            "VirusProtocols", "Reputation", "RoutingPolicy", "QueueEngine", "ContentRules", "SpamModel",
            "OpenRelays", "FilterPolicy", "Intake", "SmallFiles", "FileInspection", "VirusScanning",
            "HostSystem", "NodeConfiguration", "ClusterSharing", "CampaignDetection", "Campaigns",
            "ReplicatedFacts",
            "Cryptography", "TransportSecurity", "StoredRecords",
            "Timers", "Services",
        ]),
    // Quarantined mail and its digests
    library(
        7, "Quarantine",
        on: [
            "RoutingPolicy",
            "CustomerObjects", "SenderPolicy", "ClusterInterface", "MailValues", "SMTPProtocol",
            "MessageFormat", "Cryptography", "FilterValues",
            "Telemetry",
            "AdminProtocol", "MessageAnalysis", "QueueEngine", "Intake", "Delivery", "HostSystem",
            "NodeConfiguration", "ClusterSharing",
            "Timers", "Services",
        ]),
    // Statistics, the queue and the search for messages, over all members
    library(
        7, "ClusterViews",
        on: [
            "TenantViews", "ClusterInterface", "MailValues", "Telemetry", "AdminProtocol", "QueueEngine",
            "HostSystem",
            "ClusterSharing", "StoredRecords",
            "Timers", "Services",
        ]),
    // The web page: logins, roles and files
    library(
        7, "WebConsole",
        on: [
            "CustomerObjects", "MailValues", "SMTPProtocol", "Cryptography", "HTTPMessages", "Telemetry",
            "AdminProtocol",
            "Intake", "SmallFiles", "SMTPTransport", "NodeConfiguration", "HTTPServing", "AdminServer",
            "OAuth",
            nioCore, hummingbird,
        ]),
    // Limits that several nodes share: fixed shares, or etcd
    library(
        7, "SharedLimits",
        on: [
            "ClusterInterface", "MailValues", "Telemetry", "AdminProtocol", "TransportSecurity", "Pacing",
            "QueueEngine",
            "Delivery", "Threads", "HostSystem", "HTTPClient", "ClusterSharing", "EtcdService",
            "SourceAddresses",
            "Timers", "Services",
        ]),
    // Blocks, reputation and campaigns that all members know
    library(
        7, "FilterKnowledge",
        on: [
            "ClusterInterface", "AdminProtocol", "Campaigns", "ClusterSharing", "Delivery", "FilterValues",
            "HostSystem",
            "Intake", "MailValues", "Membership", "NodeConfiguration", "QueueEngine", "ReplicatedFacts",
            "Reputation", "RoutingPolicy", "Services", "Telemetry", "Timers",
        ]),
]

/// Services that use the running filter.
let filterUsers: [Target] = [
    // The running cluster member
    library(
        8, "ClusterNode",
        on: [
            "ClusterInterface", "FilterKnowledge", "MailValues", "ReplicatedFacts", "Cryptography",
            "FilterValues", "Telemetry",
            "AdminProtocol",
            "Campaigns", "Reputation", "RoutingPolicy", "Membership", "QueueEngine", "Intake", "Delivery",
            "HandoverProtocol", "GossipTransport", "HostSystem", "NodeConfiguration", "QueueHandover",
            "ClusterSharing", "Threads",
            "Timers", "Services",
        ]),
    // Stops infected machines and stolen accounts
    library(
        8, "HostWatch",
        on: [
            "ClusterInterface", "CMaxMind", "MailValues", "MessageFormat", "Cryptography", "FilterValues",
            "Telemetry",
            "AdminProtocol",
            "HostProfiles", "MessageAnalysis", "QueueEngine", "FilterPolicy", "Intake", "Delivery",
            "RoutingPolicy", "SpamModel",
            "HostSystem", "NodeConfiguration",
            "ClusterSharing", "FilterService", "StoredRecords",
            "Timers", "Services",
        ]),
    // Milters and rspamd as clients, and the filter as their server
    library(
        8, "MilterAndRspamd",
        on: [
            "CZlib", "CZstd", "MailValues", "SMTPProtocol", "MessageFormat", "Cryptography", "FilterValues",
            "HTTPMessages",
            "Telemetry", "AdminProtocol", "MessageAnalysis", "MilterAndSpamdProtocols", "SpamModel",
            "FilterPolicy", "Intake", "SMTPTransport", "TransportSecurity",
            "HTTPClient", "HostSystem", "NodeConfiguration", "FilterService", "HTTPServing", nioCore,
            "PeerSockets", hummingbird,
            "Timers", "Services",
        ]),
]

/// The only place where everything meets.
let node: [Target] = [
    // Composition, start, drain and stop
    library(
        9, "RelayNode",
        on: [
            "TenantViews", "ClusterInterface", "FilterKnowledge", "MailValues", "SMTPProtocol",
            "MessageFormat",
            "DNSRecords", "ReplicatedFacts",
            "Cryptography",
            "FilterValues", "Telemetry", "AdminProtocol", "Campaigns", "Reputation", "RoutingPolicy",
            "LocalSubmission", "Membership", "Pacing", "QueueEngine", "Intake", "Delivery", "SourceWatch",
            "HandoverProtocol", "SharedLimits", "EtcdService", "OAuth", "ExternalLogins",
            "MailAuthentication",
            "SmallFiles", "SMTPTransport", "DNSResolution", "QueueStorage", "GossipTransport",
            "EventRecording", "AdminServer", "HostSystem", "NodeConfiguration", "QueueHandover",
            "ClusterSharing", "FilterService", "Quarantine", "ClusterNode", "HTTPClient", "TLSPolicies",
            "BounceService", "InjectService", "HostWatch", "MilterAndRspamd", "ClusterViews", "WebConsole",
            "LocalMail", "LDAPClient", "RecipientSources", "CustomerService", "CustomerEvents",
            "SharedConfiguration", "QueueCopies", "Threads",
            nioCore,
            "Timers", "Services",
        ])
]

let programs: [Target] = [
    program(
        "chapped",
        on: [
            "Cryptography", "FileInspection", "HostSystem", "NodeConfiguration", "RelayNode", "SmallFiles",
            "CTCMalloc", arguments,
        ]),
    // It links each service that has admin operations, so that a service can declare its routes in its own file.
    program(
        "chappe",
        on: [
            "ClusterInterface", "MailValues", "ReplicatedFacts", "Cryptography", "FilterValues",
            "AdminProtocol", "BlockLists", "Telemetry",
            "SenderPolicy", "VirusProtocols", "Campaigns", "Reputation", "RoutingPolicy", "Membership",
            "MailAuthentication", "TransportSecurity", "SourceAddresses", "Pacing", "QueueEngine",
            "SpamModel", "ConfigurationImport",
            "OpenRelays", "FilterPolicy",
            "Intake", "SourceWatch", "Threads", "SmallFiles",
            "DNSResolution", "QueueStorage", "FileInspection", "VirusScanning", "AdminClient", "HostSystem",
            "NodeConfiguration", "ClusterSharing", "FilterService", "Quarantine", "Bounces", "HostProfiles",
            "MessageAnalysis", "HostWatch", "BounceService", "TLSPolicies", "Sockets", "CustomerService",
            "CustomerEvents", "SharedConfiguration", "QueueCopies", "ClusterViews", "EtcdService",
            "LDAPClient", "PeerSockets", "SMTPProtocol", "SMTPTransport", "Services",
            "SharedLimits", "PublicSuffixes", "ChildProcesses", arguments,
        ]),
    program(
        "sendmail",
        on: ["MailValues", "SMTPProtocol", "LocalSubmission", "SmallFiles", "LocalMail", "ChildProcesses"]),
    program("simulate", on: ["ClusterSimulation", "LimitSimulation", "SharingSimulation", arguments]),
    program(
        "benchmarks",
        on: [
            "MailValues", "SMTPProtocol", "MessageFormat", "Cryptography", "Telemetry", "Campaigns",
            "Reputation", "RoutingPolicy", "QueueEngine", "Intake", "QueueStorage", arguments,
        ]),
]

/// Fakes and programs that tests and trials share.
let support: [Target] = [
    .target(
        name: "TestSupport", dependencies: ["ClusterInterface", "DNSRecords", "Telemetry", "QueueEngine"],
        path: "Tests/Support/TestSupport",
        swiftSettings: strict),
    .target(
        name: "AdminSupport", dependencies: ["AdminServer", "AdminClient"],
        path: "Tests/Support/AdminSupport",
        swiftSettings: strict),
    .target(
        name: "ConfigurationSupport", dependencies: ["NodeConfiguration"],
        path: "Tests/Support/ConfigurationSupport",
        swiftSettings: strict),
    .target(
        name: "CustomerSupport", dependencies: ["CustomerObjects"], path: "Tests/Support/CustomerSupport",
        swiftSettings: strict),
    .executableTarget(
        name: "StoreCrasher", dependencies: ["QueueStorage"], path: "Tests/Queue/StoreCrasher",
        swiftSettings: strict,
        // RocksDB must find this program's `fdatasync` before the system's.
        linkerSettings: [.unsafeFlags(["-Xlinker", "--export-dynamic"])]),
    .executableTarget(
        name: "LinkTrial", dependencies: ["GossipTransport"], path: "Tests/Cluster/LinkTrial",
        swiftSettings: strict),
    .executableTarget(
        name: "LeavingTrial",
        dependencies: ["GossipTransport", "HostSystem", "QueueHandover", "TestSupport"],
        path: "Tests/Queue/LeavingTrial", swiftSettings: strict),
]

/// A suite can also import what its dependencies depend on.
let suites: [Target] = [
    tests("MailValuesTests", on: ["MailValues"]),
    tests("OctetKernelsTests", on: ["OctetKernels"]),
    tests("SMTPProtocolTests", on: ["SMTPProtocol"]),
    tests("MessageFormatTests", on: ["MessageFormat"]),
    tests("DNSRecordsTests", on: ["DNSRecords"]),
    tests("ReplicatedFactsTests", on: ["ReplicatedFacts"]),
    tests("CryptographyTests", on: ["Cryptography"]),
    tests("ClusterInterfaceTests", on: ["ClusterInterface", "TestSupport"]),
    tests("FilterValuesTests", on: ["FilterValues"]),
    tests("PatternMatchingTests", on: ["PatternMatching"]),
    tests("CharsetsTests", on: ["Charsets"]),
    tests("PublicSuffixesTests", on: ["PublicSuffixes"]),
    tests("HTTPMessagesTests", on: ["HTTPMessages"]),
    tests("TelemetryTests", on: ["Telemetry"]),
    tests("AdminProtocolTests", on: ["AdminProtocol"]),
    tests("MailAuthenticationTests", on: ["MailAuthentication", "TestSupport"]),
    tests("MessageChangesTests", on: ["MessageChanges"]),
    tests("MessageAnalysisTests", on: ["MessageAnalysis"]),
    tests("BlockListsTests", on: ["BlockLists", "TestSupport"]),
    tests("SenderPolicyTests", on: ["SenderPolicy", "TestSupport"]),
    tests("VirusProtocolsTests", on: ["VirusProtocols"]),
    tests("CampaignsTests", on: ["Campaigns"]),
    tests("ReputationTests", on: ["Reputation"]),
    tests("RoutingPolicyTests", on: ["RoutingPolicy"]),
    tests("TransportSecurityTests", on: ["TransportSecurity", "TestSupport"]),
    tests("BouncesTests", on: ["Bounces", "ConfigurationSupport"]),
    tests("InjectionTests", on: ["Injection"]),
    tests("HostProfilesTests", on: ["HostProfiles"]),
    tests("MilterAndSpamdProtocolsTests", on: ["MilterAndSpamdProtocols"]),
    tests("LocalSubmissionTests", on: ["LocalSubmission"]),
    tests("MembershipTests", on: ["Membership"]),
    tests("SourceAddressesTests", on: ["SourceAddresses"]),
    tests("PacingTests", on: ["Pacing"]),
    tests("FiguresTests", on: ["Figures"]),
    tests("ConfigurationImportTests", on: ["ConfigurationImport"]),
    tests("QueueEngineTests", on: ["QueueEngine"]),
    tests("ContentRulesTests", on: ["ContentRules"]),
    tests("SpamModelTests", on: ["SpamModel", "SmallFiles"]),
    tests("CampaignDetectionTests", on: ["CampaignDetection"]),
    tests("OpenRelaysTests", on: ["OpenRelays"]),
    tests("FilterPolicyTests", on: ["FilterPolicy", "ClusterInterface"]),
    tests("IntakeTests", on: ["Intake", "CustomerSupport", "Timers", "TestSupport"]),
    tests("DeliveryTests", on: ["Delivery", "TestSupport", "ConfigurationSupport"]),
    tests("SourceWatchTests", on: ["SourceWatch", "Agreement", "TestSupport"]),
    tests("HandoverProtocolTests", on: ["HandoverProtocol"]),
    tests("HTTPServingTests", on: ["HTTPServing"]),
    tests("SocketsTests", on: ["Sockets"]),
    tests("PeerSocketsTests", on: ["PeerSockets", "Sockets"]),
    tests("ThreadsTests", on: ["Threads"]),
    tests("TimersTests", on: ["Timers"]),
    tests("ChildProcessesTests", on: ["ChildProcesses"]),
    tests("SmallFilesTests", on: ["SmallFiles"]),
    tests("CustomerObjectsTests", on: ["CustomerObjects", "CustomerSupport"]),
    tests("CustomerServiceTests", on: ["CustomerService", "CustomerSupport", "TestSupport"]),
    tests("QueueCopiesTests", on: ["QueueCopies", "QueueStorage", "TestSupport"]),
    tests("TenantViewsTests", on: ["TenantViews"]),
    tests("CustomerEventsTests", on: ["CustomerEvents", "CustomerSupport", "TestSupport"]),
    tests("SharedConfigurationTests", on: ["SharedConfiguration", "TestSupport"]),
    tests("StoredRecordsTests", on: ["StoredRecords", "TestSupport"]),
    tests("ServicesTests", on: ["Services", "Timers"]),
    tests("StoreFilesTests", on: ["StoreFiles"]),
    tests("SMTPTransportTests", on: ["SMTPTransport", "TestSupport"]),
    tests("DNSResolutionTests", on: ["DNSResolution"]),
    tests("QueueStorageTests", on: ["CRocksDB", "Threads", "QueueStorage", "StoreCrasher", protobuf]),
    tests("GossipTransportTests", on: ["GossipTransport"]),
    tests("AgreementTests", on: ["Agreement", "TestSupport"]),
    tests("FileInspectionTests", on: ["FileInspection"]),
    tests("VirusScanningTests", on: ["Threads", "VirusScanning", "TestSupport"]),
    tests("HTTPClientTests", on: ["HTTPClient", "PeerSockets", "Sockets", "TestSupport"]),
    tests("TLSPoliciesTests", on: ["TLSPolicies", "TestSupport"]),
    tests("LocalMailTests", on: ["LocalMail", "TestSupport"]),
    tests("LDAPClientTests", on: ["LDAPClient", "ChildProcesses"]),
    tests("EventRecordingTests", on: ["EventRecording"]),
    tests("AdminServerTests", on: ["AdminServer", "AdminSupport"]),
    tests("AdminClientTests", on: ["AdminClient"]),
    tests("HostSystemTests", on: ["HostSystem", "TestSupport"]),
    tests(
        "NodeConfigurationTests",
        on: ["NodeConfiguration", "CustomerSupport", "TestSupport", "ConfigurationSupport", yams]),
    tests("RecipientSourcesTests", on: ["RecipientSources", "TestSupport"]),
    tests("QueueHandoverTests", on: ["HostSystem", "QueueHandover", "TestSupport"]),
    tests("ClusterSimulationTests", on: ["ClusterSimulation"]),
    tests("LimitSimulationTests", on: ["LimitSimulation"]),
    tests("SharingSimulationTests", on: ["SharingSimulation"]),
    tests("ClusterSharingTests", on: ["ClusterSharing", "TestSupport", "Threads"]),
    tests("BounceServiceTests", on: ["BounceService", "TestSupport", "ConfigurationSupport"]),
    tests("OAuthTests", on: ["OAuth", "TestSupport"]),
    tests("ExternalLoginsTests", on: ["ExternalLogins"]),
    tests("InjectServiceTests", on: ["InjectService", "TestSupport"]),
    tests("EtcdServiceTests", on: ["EtcdService", "TestSupport"]),
    tests(
        "FilterServiceTests", on: ["FilterService", "CustomerSupport", "TestSupport", "ConfigurationSupport"]),
    tests("QuarantineTests", on: ["Quarantine", "CustomerSupport", "TestSupport"]),
    tests("ClusterViewsTests", on: ["ClusterViews", "TestSupport"]),
    tests("WebConsoleTests", on: ["WebConsole", "CustomerSupport", "TestSupport"]),
    tests("SharedLimitsTests", on: ["SharedLimits"]),
    tests("FilterKnowledgeTests", on: ["FilterKnowledge", "TestSupport"]),
    tests("ClusterNodeTests", on: ["ClusterNode", "TestSupport"]),
    tests("HostWatchTests", on: ["HostWatch", "TestSupport", "ConfigurationSupport"]),
    tests("MilterAndRspamdTests", on: ["MilterAndRspamd", "TestSupport", "ConfigurationSupport"]),
    tests("RelayNodeTests", on: ["RelayNode", "CustomerSupport", "TestSupport", "ConfigurationSupport"]),
    tests("ChappeTests", on: ["Membership", "NodeConfiguration", "chappe", "AdminSupport", arguments]),
    tests("EndToEndTests", on: ["chapped", "chappe", "sendmail"]),
    tests("TidyTests"),
]

/// `CHAPPE_SUITES=IntakeTests,DeliveryTests` leaves the other suites out. `ops/test` builds only what the rest needs.
let chosenSuites: [Target] = suites.filter { suite in
    Context.environment["CHAPPE_SUITES"]?.split(separator: ",").contains { $0 == suite.name } ?? true
}

let package = Package(
    name: "chappe",
    products: [
        .executable(name: "chapped", targets: ["chapped"]),
        .executable(name: "chappe", targets: ["chappe"]),
        // Installed as sendmail, mailq and newaliases.
        .executable(name: "chappe-sendmail", targets: ["sendmail"]),
        .executable(name: "simulate", targets: ["simulate"]),
        .executable(name: "benchmarks", targets: ["benchmarks"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
    ],
    targets: [
        ground, formats, engines, checks, flows, system, inputOutput, services, filterUsers, node, programs,
        support, chosenSuites,
    ].flatMap { $0 })

// SwiftPM 6.3 compiles a target again only if a direct dependency has changed. If a type further down changes its
// layout, the old object code crashes. So each target also depends directly on all our targets below it.
var lowerTargets: [String: Set<String>] = [:]
for target in package.targets { addIndirectDependencies(to: target) }

@MainActor func addIndirectDependencies(to target: Target) {
    guard lowerTargets[target.name] == nil else { return }
    let direct = Set(
        target.dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } })
    for lower in package.targets where direct.contains(lower.name) { addIndirectDependencies(to: lower) }
    let all = direct.union(direct.flatMap { lowerTargets[$0] ?? [] })
    lowerTargets[target.name] = all
    target.dependencies += all.subtracting(direct).sorted().map { .byName(name: $0) }
}

// MARK: Kinds of targets

nonisolated var strict: [SwiftSetting] {
    [
        .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .treatAllWarnings(as: .error),
    ]
}

func cLibrary(_ name: String) -> Target {
    .systemLibrary(name: name, path: "Sources/CLibraries/\(name)")
}

func library(_ floor: Int, _ name: String, on lower: [Target.Dependency] = []) -> Target {
    let path = folder(of: name, in: "Sources")
    return .target(
        name: name, dependencies: lower, path: path, exclude: notSwift(in: path, name),
        swiftSettings: strict + optimisation(of: name))
}

/// Simulations, damage tests and starting nodes spend much time in the busy targets, so debug builds optimise them too.
/// Assertions stay on. Targets that handle no mail are optimised for size, which compiles faster.
func optimisation(of name: String) -> [SwiftSetting] {
    let small = [
        "NodeConfiguration", "ConfigurationImport", "SharedLimits", "RelayNode", "AdminProtocol",
        "AdminServer", "chappe", "EtcdService", "MilterAndRspamd", "WebConsole", "SharedConfiguration",
    ]
    if small.contains(name) {
        return [.unsafeFlags(["-Osize"], .when(configuration: .release))]
    }
    let busy = [
        "MailValues", "ReplicatedFacts", "Membership", "ClusterSimulation", "StoreFiles", "PatternMatching",
        "ContentRules",
    ]
    guard busy.contains(name) else { return [] }
    return [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]
}

func program(_ name: String, on lower: [Target.Dependency]) -> Target {
    let path = folder(of: name, in: "Sources")
    return .executableTarget(
        name: name, dependencies: lower, path: path, exclude: notSwift(in: path, name),
        swiftSettings: strict + optimisation(of: name))
}

func tests(_ name: String, on lower: [Target.Dependency] = []) -> Target {
    let path = folder(of: name, in: "Tests")
    return .testTarget(
        name: name, dependencies: lower, path: path, exclude: notSwift(in: path, name), swiftSettings: strict)
}

/// The folder of a target: in one of the subjects of `parent`, or in `parent` itself.
///
/// SwiftPM caches the result until this file changes. After a move alone, run `swift package purge-cache`.
func folder(of name: String, in parent: String) -> String {
    let root = Context.packageDirectory
    let subjects = (try? FileManager.default.contentsOfDirectory(atPath: "\(root)/\(parent)/")) ?? []
    let paths = subjects.map { "\(parent)/\($0)/\(name)" } + ["\(parent)/\(name)"]
    // A move with git can leave the old folder behind, empty.
    let found = paths.filter {
        (try? FileManager.default.contentsOfDirectory(atPath: "\(root)/\($0)"))?.isEmpty == false
    }
    guard found.count == 1 else {
        fatalError("\(name) needs exactly one folder in \(parent); found \(found)")
    }
    return found[0]
}

/// The folders of a target that hold documentation, schemas or test scripts.
func notSwift(in path: String, _ name: String) -> [String] {
    ["\(name).docc", "Proto", "Transcripts"].filter {
        FileManager.default.fileExists(atPath: "\(Context.packageDirectory)/\(path)/\($0)")
    }
}
