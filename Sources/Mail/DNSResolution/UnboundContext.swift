import CLibevent
import CUnbound
import DNSRecords
import Glibc
import MailValues

/// One context of libunbound with its event loop. The library starts no thread (unbound-event.h).
///
/// Only `wake` may be called from any thread. All else belongs to one thread at a time.
final class UnboundContext: @unchecked Sendable {
    /// What libunbound passes to the callback. It calls that exactly once, at the latest in `delete`.
    private final class Query {
        let context: UnboundContext
        let key: LookupKey
        /// The library has not yet had the time to send it.
        var isNew = true
        init(_ context: UnboundContext, _ key: LookupKey) { (self.context, self.key) = (context, key) }
    }

    /// The library repeats a SERVFAIL without a query for 5 seconds (`NORR_TTL`), on a clock of whole seconds.
    static let failureHold = Duration.seconds(6)
    /// An event loop needs three. The others are for threads that open files at the same moment.
    private static let spareDescriptors = 32

    let isRecursive: Bool
    private let settings: ResolverSettings
    private var raw: OpaquePointer
    private let base: OpaquePointer
    /// A SERVFAIL without delay means that no query was sent, unless it can come from the library's cache.
    private let marksUnsent: Bool
    private let wakeDescriptor: CInt
    private let wakeEvent: UnsafeMutablePointer<event>
    private var answers: [(key: LookupKey, outcome: LookupOutcome)] = []

    init(_ settings: ResolverSettings) throws(ResolverOpenError) {
        let options = event_config_new()
        defer { event_config_free(options) }
        event_config_require_features(options, CInt(EV_FEATURE_ET.rawValue))
        event_config_set_flag(
            options, CInt(EVENT_BASE_FLAG_NOLOCK.rawValue | EVENT_BASE_FLAG_IGNORE_ENV.rawValue))
        let descriptor = eventfd(0, CInt(EFD_NONBLOCK | EFD_CLOEXEC))
        let base = Self.hasSpareDescriptors(descriptor) ? event_base_new_with_config(options) : nil
        guard let base, let raw = ub_ctx_create_event(base) else {
            if let base { event_base_free(base) }
            close(descriptor)
            throw .libraryFailed(detail: "cannot create a context: too many open files, or out of memory")
        }
        (self.raw, self.base, wakeDescriptor) = (raw, base, descriptor)
        (self.settings, isRecursive) = (settings, settings.mode == .recursive)
        marksUnsent = settings.mode != .recursive && settings.limits.failureHold >= Self.failureHold
        // Edge-triggered, each write is an event, so the counter needs no read.
        wakeEvent = event_new(base, descriptor, Int16(EV_READ | EV_ET | EV_PERSIST), { _, _, _ in }, nil)
        do throws(ResolverOpenError) {
            guard event_add(wakeEvent, nil) == 0 else {
                throw .libraryFailed(detail: "cannot start an event loop: raise fs.epoll.max_user_watches")
            }
            try configure(settings)
        } catch {
            delete()
            throw error
        }
    }

    deinit { close(wakeDescriptor) }

    /// libevent 2.1 ends the process if it cannot open its signal pipe.
    private static func hasSpareDescriptors(_ descriptor: CInt) -> Bool {
        let copies = (0..<spareDescriptors).map { _ in fcntl(descriptor, F_DUPFD_CLOEXEC, 0) }
        for copy in copies where copy >= 0 { close(copy) }
        return copies.allSatisfy { $0 >= 0 }
    }

    /// Ends all lookups. Only `wake` may be called afterwards.
    func delete() {
        ub_ctx_delete(raw)
        event_free(wakeEvent)
        event_base_free(base)
    }

    /// Replaces the library's context, with its caches. Returns the lookups that ran, which get no outcome.
    ///
    /// If no new context can be made, the old one goes on.
    func renew() -> [LookupKey] {
        guard settings.trustAnchor.unusableFile == nil, let fresh = ub_ctx_create_event(base) else {
            return []
        }
        var unused = exchange(&raw, with: fresh)
        do { try configure(settings) } catch { swap(&raw, &unused) }
        let finished = exchange(&answers, with: [])
        ub_ctx_delete(unused)
        return exchange(&answers, with: finished).map(\.key)
    }

    /// Ends the wait of the current or the next `process`.
    func wake() { eventfd_write(wakeDescriptor, 1) }

    /// Begins a lookup. `process` returns its outcome exactly once.
    func resolve(_ key: LookupKey) {
        // The library reads a name as in a zone file, where a backslash begins an escape.
        let name =
            key.name.withOctets { $0.contains(0x5C) }
            ? key.name.split(separator: "\\", omittingEmptySubsequences: false).joined(separator: "\\\\")
            : key.name
        let callback: ub_event_callback_type = { pointer, code, packet, length, security, whyBogus, _ in
            let query = Unmanaged<Query>.fromOpaque(pointer!).takeRetainedValue()
            var outcome: LookupOutcome
            if security == 1 || whyBogus != nil {
                let why = whyBogus.map { String(cString: $0).printable(limit: 500) }
                outcome = LookupOutcome(result: .failure(.bogus(detail: why ?? "validation failed")))
            } else if code == 0 {
                let octets = Array(UnsafeRawBufferPointer(start: packet, count: Int(length)))
                outcome = LookupOutcome(query.key, DNSResponse(octets), isSecure: security == 2)
            } else {
                outcome = .failed(query.key, code: Int(code))
            }
            outcome.isLocal = query.isNew
            // † The timeouts of many dead names make the library avoid a healthy forwarder for a moment.
            if query.isNew, query.context.marksUnsent, case .failure(.temporary) = outcome.result,
                outcome.result == LookupOutcome.failed(query.key, code: 2).result
            {
                outcome.isUnsent = true
            }
            query.context.answers.append((query.key, outcome))
        }
        let query = Query(self, key)
        let retained = Unmanaged.passRetained(query)
        let code = ub_resolve_event(
            raw, name + ".", CInt(key.type.rawValue), 1, retained.toOpaque(), callback, nil)
        query.isNew = false
        guard code != 0 else { return }
        retained.release()
        answers.append((key, .temporary(Self.text(code))))
    }

    /// Sends and receives what is due, and returns the lookups that have ended.
    ///
    /// - Parameter timeout: The longest wait for an event; nil for no limit.
    func process(timeout: Duration?) -> [(key: LookupKey, outcome: LookupOutcome)] {
        let waits = answers.isEmpty && timeout != .zero
        if waits, let timeout {
            let (seconds, rest) = Int(timeout.wholeMilliseconds + 1).quotientAndRemainder(dividingBy: 1_000)
            var delay = timeval(tv_sec: seconds, tv_usec: rest * 1_000)
            event_add(wakeEvent, &delay)
        }
        event_base_loop(base, waits ? EVLOOP_ONCE : EVLOOP_ONCE | EVLOOP_NONBLOCK)
        event_remove_timer(wakeEvent)
        return exchange(&answers, with: [])
    }

    static func text(_ code: CInt) -> String {
        ub_strerror(code).map { String(cString: $0) } ?? "error \(code)"
    }

    // MARK: Configuration

    private func configure(_ settings: ResolverSettings) throws(ResolverOpenError) {
        ub_ctx_debugout(raw, nil)
        let limits = settings.limits
        try set("verbosity:", "0")
        // In a library context these are 16 and 2: a handful of dead servers would hold up everybody.
        try set("outgoing-range:", "\(limits.socketCount + settings.extraSockets)")
        try set("num-queries-per-thread:", "\(limits.socketCount)")
        try set("outgoing-num-tcp:", "64")
        // In a library context these have one mebibyte each.
        try set("rrset-cache-size:", "\(limits.libraryCacheOctets / 7 * 4)")
        try set("key-cache-size:", "\(limits.libraryCacheOctets / 7)")
        // With a forwarder, the message cache would only hold a third copy of each answer.
        try set(
            "msg-cache-size:", "\(limits.libraryCacheOctets / 28 * (settings.mode == .recursive ? 8 : 1))")
        try set("infra-cache-numhosts:", "\(limits.rememberedServers)")
        // It asks a DNS list once for each label of a name, and the list counts each query against its limit.
        try set("qname-minimisation:", "no")
        try set("do-ip6:", settings.usesIPv6 ? "yes" : "no")
        try configureServers(settings)
        try configurePatience(settings.runningMode ?? settings.mode)
        try configureTrust(settings)
        try finish(settings)
    }

    private func configureServers(_ settings: ResolverSettings) throws(ResolverOpenError) {
        if case .forward(let servers) = settings.mode {
            guard !servers.isEmpty else { throw .badSetting(name: "forward", detail: "no server") }
            for server in servers { try check(ub_ctx_set_fwd(raw, server.description), "forward \(server)") }
            // The forwarder knows our private networks, if anybody does.
            try set("unblock-lan-zones:", "yes")
            try set("insecure-lan-zones:", "yes")
            try set("domain-insecure:", "home.arpa.")
        } else if !settings.stubZones.contains(where: {
            $0.servers.contains { $0.address.specialPurpose == .loopback }
        }) {
            // A stranger's delegation shall not make us talk to ourselves.
            try set("do-not-query-localhost:", "yes")
        }
        for zone in settings.stubZones {
            guard let name = DNSName.normalized(zone.name), !zone.servers.isEmpty else {
                throw .badSetting(name: "stub zone \(zone.name)", detail: "no name or no server")
            }
            for server in zone.servers {
                try check(ub_ctx_set_stub(raw, name + ".", server.description, 0), "stub zone \(zone.name)")
            }
            if !zone.isSigned { try set("domain-insecure:", name + ".") }
        }
    }

    /// How the library judges servers, by their time to answer.
    private func configurePatience(_ mode: ResolverSettings.Mode) throws(ResolverOpenError) {
        switch mode {
        case .recursive:
            // With the default of two minutes, each dead server would occupy us for as long. Below 12 seconds, the
            // library does not probe dead servers, so an outage of our own network would last until it forgets them.
            // It doubles its timeout, so this also accepts only answers within half of that time.
            try set("infra-cache-max-rtt:", "12000")
            try set("infra-host-ttl:", "60")
            try set("infra-keep-probing:", "yes")
        case .forward(let servers):
            // Names that do not answer can make a forwarder look dead, and then every name fails. So the library
            // must forget timeouts soon. With several forwarders, it must also
            // remember which one is down, and try the next one within the timeout of the DNS lists.
            try set("infra-host-ttl:", servers.count == 1 ? "1" : "10")
            let timeout = servers.count == 1 ? "1000" : "400"
            try set("unknown-server-time-limit:", timeout)
            // Its cached answers would lower the timeout to 50 ms. Each other answer would then come too late, and
            // be asked for again until the lookup fails.
            try set("infra-cache-min-rtt:", timeout)
        }
    }

    private func configureTrust(_ settings: ResolverSettings) throws(ResolverOpenError) {
        switch settings.trustAnchor {
        case .none:
            // Without an anchor the validator would only cost time.
            try set("module-config:", "iterator")
        case .file(let path):
            try check(ub_ctx_add_ta_file(raw, path), "trust anchor \(path)")
        case .records(let records):
            for record in records { try check(ub_ctx_add_ta(raw, record), "trust anchor") }
        }
    }

    /// Asks a first question, which makes the library look at its configuration: a bad one shows here and not
    /// in the night.
    private func finish(_ settings: ResolverSettings) throws(ResolverOpenError) {
        try check(ub_resolve_event(raw, "localhost.", 1, 1, nil, { _, _, _, _, _, _, _ in }, nil), "start")
        // RFC 6761 §6.2 keeps "test." for labs: whoever names servers for it means it.
        var own = settings.stubZones.compactMap { DNSName.normalized($0.name) }
        if case .forward = settings.mode { own += ["test", "home.arpa"] }
        for zone in own {
            try check(ub_ctx_zone_remove(raw, zone + "."), "zone \(zone)")
            // Otherwise a built-in zone above it, such as 168.192.in-addr.arpa, would still answer.
            try check(ub_ctx_zone_add(raw, zone + ".", "transparent"), "zone \(zone)")
        }
    }

    private func set(_ name: String, _ value: String) throws(ResolverOpenError) {
        try check(ub_ctx_set_option(raw, name, value), name)
    }

    private func check(_ code: CInt, _ name: String) throws(ResolverOpenError) {
        guard code != 0 else { return }
        throw .badSetting(name: name, detail: Self.text(code))
    }
}

/// Why the resolver could not be created.
package enum ResolverOpenError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The operator's: a server, a zone or an anchor that cannot be used.
    case badSetting(name: String, detail: String)
    /// Ours or the machine's.
    case libraryFailed(detail: String)

    package var description: String {
        switch self {
        case .badSetting(let name, let detail): "dns: \(name): \(detail)"
        case .libraryFailed(let detail): "dns: \(detail)"
        }
    }
}

extension ResolverSettings.TrustAnchor {
    /// Its path, if the file is unreadable or empty. The library would accept an empty one, and validate nothing.
    var unusableFile: String? {
        guard case .file(let path) = self else { return nil }
        var file = stat()
        return access(path, R_OK) == 0 && stat(path, &file) == 0 && file.st_size > 0 ? nil : path
    }
}

extension LookupOutcome {
    fileprivate init(_ key: LookupKey, _ response: DNSResponse?, isSecure: Bool) {
        guard let response, response.code == 0 || response.code == 3 else {
            self = .failed(key, code: response?.code ?? 2)
            return
        }
        let records = Records(key.type, data: response.data)
        self.init(
            result: response.code == 0 ? .success(records) : .failure(.noSuchName(isSecure: isSecure)),
            isSecure: isSecure, canonicalName: response.canonicalName, timeToLive: response.timeToLive)
        // "Nothing that we can read" is not "nothing": an implicit MX in its place would send mail to the
        // wrong host.
        if records.isEmpty && !response.data.isEmpty { self = .temporary("no valid record for \(key.name)") }
    }

    fileprivate static func failed(_ key: LookupKey, code: Int) -> LookupOutcome {
        let cause =
            code == 2
            ? "SERVFAIL: no name server could be reached, or none gave a valid answer"
            : "response code \(code)"
        return .temporary("DNS lookup of \(key.name) failed (\(cause))")
    }
}
