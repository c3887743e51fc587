import AdminProtocol
import ClusterInterface
import ClusterSharing
import CustomerObjects
import DNSRecords
import MailAuthentication
import MailValues
import Timers

/// A key with `whenPublished` begins to sign when the DNS has its record.
extension ProofService {
    static let startKeyCall = "customers/start-key"

    /// Ignores names that are not those of waiting keys. Returns why a published key does not sign, by its name.
    func startKeys(_ names: [String], asking resolver: any DNSResolver) async -> [String: String] {
        let waiting = names.compactMap { directory.record(.key, $0) }.filter(\.awaitsRecord)
        let published = await Timeout.map(waiting, within: Self.lookupTimeout) { record in
            guard let key = record.signingKey else { return false }
            return await key.problemInDNS(resolver: resolver) == nil
        }
        var obstacles: [String: String] = [:]
        for (record, isPublished) in zip(waiting, published) where isPublished {
            obstacles[record.name] = await start(record)
        }
        return obstacles
    }

    /// The new key signs before the old ones stop, so that no message is unsigned.
    private func start(_ key: ObjectRecord) async -> String? {
        if !customers.log.isDelegate(cluster.ownMember.id), let writer = customers.livingWriter {
            let head: LogPosition? = try? await cluster.ask(
                writer, Self.startKeyCall, key.name, timeout: Self.clientPatience)
            if let head { await customers.log.wait(for: head) }
            return nil
        }
        if let problem = await set(key, use: "signs", reason: "the DNS has its record") {
            return problem.code == .refused ? problem.message : "the key cannot be changed now"
        }
        for old in directory.keys(replacedBy: key) {
            _ = await set(old, use: "retired", reason: "\(key.name) replaces it")
        }
        return nil
    }

    /// It acts with the rights of the key's tenant, so it neither ends nor sets a lock of the provider.
    private func set(_ key: ObjectRecord, use: String, reason: String) async -> AdminProblem? {
        var change = ObjectChange(.key, key.body())
        change.body.fields["use"] = .text(use)
        let author = ChangeAuthor(name: "DNS check", role: .administrator, tenant: key.tenant)
        return await customers.change([change], by: author, reason: reason).first?.problem
    }
}
