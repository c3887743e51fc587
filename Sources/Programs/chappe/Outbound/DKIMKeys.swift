import AdminClient
import AdminProtocol
import ArgumentParser
import Cryptography
import CustomerObjects
import DNSResolution
import Glibc
import HostSystem
import MailAuthentication
import MailValues
import NodeConfiguration
import SmallFiles

/// The keys that a `chappe dkim` command works on.
struct DKIMKeys {
    struct Options: ParsableArguments {
        @Option(help: "Configuration file that names the key directory, the node's user and the DNS servers.")
        var config = "/etc/chappe/chappe.yaml"

        @Option(
            help:
                "The node's admin socket, for stored keys. Default: CHAPPE_SOCKET, or that of the configuration."
        )
        var socket: String?
    }

    struct Row: Encodable {
        let domain: String
        let selector: String
        let algorithm: String
        /// Only for RSA.
        let bits: Int?
        let use: String
        /// Nil for a stored key.
        let file: String?
        /// The name and the text of the TXT record.
        let name: String
        let record: String
        let problem: String?

        init(_ entry: Entry, problem: String? = nil) {
            let key = entry.key
            (domain, selector, name, record) = (key.domain, key.selector, key.recordName, key.record)
            (algorithm, bits) = (
                key.key.algorithm.rawValue, key.key.algorithm == .rsa ? key.key.bitCount : nil
            )
            use = entry.use.word
            (file, self.problem) = (entry.path, problem)
        }
    }

    struct Document: Encodable {
        var schema = AdminAPI.schema
        let keys: [Row]
    }

    private static let concurrentLookupsMost = 32

    let entries: [Entry]
    let hasProblems: Bool
    private let domain: String?
    private let folder: DKIMKeyFolder
    private let configuration: Configuration
    private let shared: Configuration?
    private let lock: FolderLock?

    /// Warns about each file that cannot be used. A nil domain means all.
    ///
    /// - Parameter willChange: other commands that change keys wait as long as this value exists.
    init(
        _ options: Options, domain written: String?, tenant: String? = nil, mayBeEmpty: Bool,
        willChange: Bool = false,
        asksNode: Bool = true,
        on screen: Screen
    ) throws {
        guard let configuration = Configuration.ignoringErrors(path: options.config) else {
            throw Complaint(
                "cannot read \(options.config); use sudo or --config, or run `chappe config check`")
        }
        let domain = try written.map { try Self.name($0, "a domain such as example.org") }
        (self.configuration, self.domain) = (configuration, domain)
        folder = DKIMKeyFolder(configuration.dkimDirectory)
        lock = willChange ? try Self.lock(configuration, mayCreate: mayBeEmpty) : nil
        var (files, problems) = folder.read()
        // If it has an error, the commands must still show and repair this machine's files.
        shared = asksNode ? try? ConfigurationSource(path: options.config).loadSharedAsReloaded() : nil
        let missing = try shared.map { try Self.keys(of: $0, missingIn: files) } ?? []
        if willChange, missing.contains(where: { $0.key.domain == domain && $0.use != .retired }) {
            throw Complaint(
                "the cluster has keys for this domain that \(folder.path) lacks; run `chappe config pull` first"
            )
        }
        let outdated = Set(missing.map(\.key.recordName))
        files = files.filter { !outdated.contains($0.key.recordName) } + missing
        var all = files.map { Entry($0) }
        let node =
            asksNode ? RunningNode(socket: options.socket, configured: configuration.admin.socket) : nil
        if let node {
            // A check signs a message, so it needs the private keys.
            let bodies =
                node.objects(of: .key, [("match", domain ?? ""), ("secrets", "true")], on: screen) ?? []
            let hidden = Set(files.map(\.key.recordName))
            all += bodies.compactMap { Entry($0, at: node) }.filter { !hidden.contains($0.key.recordName) }
        }
        if let tenant {
            guard let node else {
                throw Complaint("--tenant needs a running node; start it, or check --socket")
            }
            let owned = Set(try node.client.domains(ofTenant: tenant).compactMap { $0.text("name") })
            all.removeAll { !owned.contains($0.key.domain) }
        }
        for problem in problems { screen.warn(Table.harmless("chappe: \(problem)")) }
        (entries, hasProblems) = (all.filter { $0.key.domain == domain ?? $0.key.domain }, !problems.isEmpty)
        if entries.isEmpty, !mayBeEmpty {
            throw Complaint(
                "\(folder.path) has no key for \(domain ?? "any domain"); run `chappe dkim new DOMAIN`; stored keys need a running node",
                .notFound)
        }
    }

    func create(
        _ algorithm: SigningKey.Algorithm, selector wished: String?, as use: DKIMKeyFolder.Use, now: Timestamp
    ) throws -> Entry {
        guard let domain, !hasProblems else { throw Complaint("correct the files above first") }
        let taken = Set(entries.map(\.key.selector))
        let secret = SigningKey.generate(algorithm)
        let stem = (algorithm == .rsa ? "rsa" : "ed") + now.rfc3339.prefix(10).filter(\.isNumber)
        // Another installation may create a key for the same domain on the same day.
        let usual = stem + "-" + SHA256.digest(of: secret.publicKey).hexDigits.prefix(6)
        let selector = try Self.name(wished ?? usual, "a selector of letters, digits and hyphens")
        guard !taken.contains(selector) else {
            throw Complaint("\(domain) already has the selector \(selector)")
        }
        let key = DKIMSigningKey(domain: domain, selector: selector, key: secret)
        // The new key goes where the domain's keys are.
        if case .stored(_, let node)? = (entries.first { $0.use == .active } ?? entries.first)?.place {
            return try Entry(storing: key, as: use, at: node)
        }
        do { return Entry(try asOwner { try folder.add(key, as: use) }) } catch {
            throw Complaint("cannot write the key below \(folder.path): \(error)\(configuration.ownerAdvice)")
        }
    }

    func change(_ entries: [Entry], to use: DKIMKeyFolder.Use) throws {
        guard !hasProblems else { throw Complaint("correct the files above first") }
        for entry in entries {
            switch entry.place {
            case .stored(let body, let node): _ = try node.store(body, of: entry.key, as: use)
            case .file(let file):
                do { try asOwner { try folder.change(file, to: use) } } catch {
                    throw Complaint("cannot rename \(file.path): \(error)\(configuration.ownerAdvice)")
                }
            }
        }
    }

    /// A member has no copy of the shared keys beside its own file, or an old one.
    private static func keys(
        of shared: Configuration, missingIn files: [DKIMKeyFolder.Entry]
    ) throws -> [DKIMKeyFolder.Entry] {
        let present = Set(files.map { [$0.key.recordName, $0.key.record, $0.use.word] })
        let folder = DKIMKeyFolder(shared.dkimDirectory)
        let all = try ConfigurationSource.asUser(of: shared, folder.path) { folder.read().entries }
        return all.filter { !present.contains([$0.key.recordName, $0.key.record, $0.use.word]) }
    }

    /// Nil if there is no directory, and so no key.
    private static func lock(_ configuration: Configuration, mayCreate: Bool) throws -> FolderLock? {
        let folder = Folder(configuration.dkimDirectory)
        do throws(SmallFileError) {
            if mayCreate { try folder.create(owner: configuration.keyOwner.map { ($0.user, $0.group) }) }
            return try FolderLock(folder)
        } catch {
            if !mayCreate, error == .system(errno: ENOENT) { return nil }
            let advice = error == .locked ? "" : configuration.ownerAdvice
            throw Complaint("cannot write the key below \(folder.path): \(error)\(advice)")
        }
    }

    /// Root must not follow links in a directory that the node's user can change.
    private func asOwner<Value>(_ work: () throws -> Value) throws -> Value {
        guard let owner = configuration.keyOwner else { return try work() }
        return try Privileges.acting(as: owner, user: configuration.user) { Result(catching: work) }.get()
    }

    /// One element per entry; nil if its record is right.
    func problemsInDNS(of entries: [Entry]) throws -> [String?] {
        let resolver = try UnboundResolver(NodePlan.resolver((shared ?? configuration).dns))
        let keys = entries.map(\.key)
        return Blocking.run {
            await withTaskGroup(of: (Int, String?).self) { lookups in
                var problems = [String?](repeating: nil, count: keys.count)
                for (index, key) in keys.enumerated() {
                    if index >= Self.concurrentLookupsMost, let (done, problem) = await lookups.next() {
                        problems[done] = problem
                    }
                    lookups.addTask { (index, await key.problemInDNS(resolver: resolver)) }
                }
                return await lookups.reduce(into: problems) { $0[$1.0] = $1.1 }
            }
        }
    }

    static func showRecords(
        _ entries: [Entry], _ form: OutputOptions, then: String, on screen: Screen
    ) throws {
        let rows = entries.map { Row($0) }
        let page = entries.flatMap {
            [
                "The key is in \($0.path ?? "the cluster"). Publish this record in DNS:", "", $0.key.zoneLine,
                "",
            ]
        }
        try screen.answer(
            form, Document(keys: rows), rows: rows, brief: entries.map(\.key.zoneLine), page: page + [then])
    }

    private static func name(_ text: String, _ expectation: String) throws -> String {
        guard let name = DKIMKeyFolder.name(text) else {
            throw Complaint("expected \(expectation), not \"\(Table.harmless(text))\"", .usage)
        }
        return name
    }
}

extension Configuration {
    /// The node's user, if this program runs as root.
    fileprivate var keyOwner: Privileges.Identity? {
        Privileges.isRoot ? try? Privileges.identity(user: user, group: nil) : nil
    }

    fileprivate var ownerAdvice: String {
        // Kubernetes sets it in every pod.
        getenv("KUBERNETES_SERVICE_HOST") == nil
            ? "; the directory must belong to the user \(user), who must be able to write to it"
            : "; on Kubernetes, all pods get their keys from Secrets: change `dkim` in the chart's values, and run `helm upgrade`"
    }
}
