import Cryptography
import Glibc
import HostSystem
import MailValues
import NodeConfiguration
import QueueStorage
import SmallFiles
import StoreFiles

/// Restores a node's data directory. It builds and checks the new data first, and then moves the present data aside.
struct DataRestore {
    /// Nil unless root runs the command.
    let owner: Privileges.Identity?
    private let savedStore: String
    /// It does not exist in a backup of version 0.3.0 or older.
    private let savedState: String
    private let ground: Configuration
    private let screen: Screen

    private var data: String { ground.dataDirectory }
    private var swap: DataSwap { DataSwap(dataDirectory: data, owner: owner) }
    private var draft: String { swap.draft }
    var hasStore: Bool { FileTree.exists(data + "/queue") }

    init(backup: String, ground: Configuration, screen: Screen) throws {
        (self.ground, self.screen) = (ground, screen)
        owner = Privileges.isRoot ? try Privileges.identity(user: ground.user, group: ground.group) : nil
        let isDataDirectory = FileTree.exists(backup + "/queue/CURRENT")
        savedStore = isDataDirectory ? backup + "/queue" : backup
        savedState = isDataDirectory ? backup : NodeBackup.dataDirectory(in: backup)
        guard FileTree.exists(savedStore + "/CURRENT") else {
            throw Complaint("\(backup) is not a backup, or the user \(Privileges.userName) may not read it")
        }
        var (outer, inner) = (stat(), stat())
        if stat(data, &outer) == 0, lstat(data + "/queue", &inner) == 0,
            inner.st_mode & S_IFMT == S_IFLNK || inner.st_dev != outer.st_dev
        {
            throw Complaint(
                "nothing was changed, because \(data)/queue is a link or a mount point, and cannot be moved aside; "
                    + "make it a plain directory, or put the whole data directory on that disk")
        }
        guard isSameNode != false || !FileTree.exists(data + "/cluster.member") else {
            throw Complaint(
                "nothing was changed, because \(data) belongs to another member than the backup; "
                    + "use that member's backup, or run `chappe leave` on it first")
        }
    }

    func run() throws -> RestoreReport {
        var report = RestoreReport()
        try FileTree.createSharedFolders(above: data)
        try FileTree(owner: owner).create(data)
        let lock = try FolderLock(Folder(data))
        defer { withExtendedLifetime(lock) {} }
        // An interrupted restore may have moved the newest mail already.
        try finishSwap(&report)
        let names: [String]
        do {
            try swap.begin()
            try prepare(&report)
            names = try Folder(draft).names().filter { $0 != "queue" }
            try swap.decide(replacing: ["queue"] + replacedNames(besides: names))
        } catch {
            try? swap.abandon()
            throw Complaint("nothing was changed: \(error)")
        }
        try finishSwap(&report)
        report.lines.insert(
            "restored the store\(names.isEmpty ? "" : " and the node's keys") in \(data)", at: 0)
        if names.isEmpty, !FileTree.exists(data + "/node.key") {
            report.lines.append(
                "this backup has no keys; if the node was a member, evict it with `chappe force-leave` and let it join again"
            )
        }
        return report
    }

    private func finishSwap(_ report: inout RestoreReport) throws {
        do {
            let former = try swap.finish(at: screen.now.rfc3339.prefix(19).filter { $0 != ":" })
            if let former { report.lines.append("the former data is in \(former)") }
        } catch {
            throw Complaint("the restore is not finished: \(error). Correct that, and run the command again")
        }
    }

    /// Nil if one of the two has no readable key.
    private var isSameNode: Bool? {
        let keys = [data, savedState].compactMap {
            try? SmallFile($0 + "/node.key").read(limitOctets: KeyFile.sizeLimitOctets)
        }
        .compactMap { try? KeyFile.parse($0, for: .node) }
        return keys.count == 2 ? keys[0] == keys[1] : nil
    }

    /// A refresh token or a downloaded list that is there is newer than the backup's. So is the etcd of the same node.
    private func replacedNames(besides restored: [String]) -> [String] {
        guard !restored.isEmpty else { return [] }
        return ["node.key", "link.key", "link.next.key", "cluster.member", "login-secret", "configuration"]
            + (isSameNode == true ? [] : ["etcd"])
    }

    // MARK: The new data

    private func prepare(_ report: inout RestoreReport) throws {
        let progress = ProgressLine(on: screen)
        defer { progress.clear() }
        guard try !asOwner({ RocksQueue.isInUse(directory: data + "/queue") }) else {
            throw Complaint("the node is running; stop its service or its container first")
        }
        let tree = FileTree(owner: owner) { progress.show("copying \($0) …") }
        for name in try FileTree.files(in: savedStore, depth: 1) {
            try tree.copy(savedStore + name, to: draft + "/queue" + name)
        }
        for name in try NodeBackup.stateFiles(in: savedState) {
            try tree.copy(savedState + name, to: draft + name)
        }
        try asOwner {
            let verification = try RocksQueue.verify(directory: draft + "/queue") {
                progress.show("\(Wording.octets($0)) of \(Wording.octets($1)) verified …")
            }
            if let damage = verification.findings.first {
                throw Complaint(
                    "the backup is damaged (\(damage)); use another one, or see runbooks/restore-backup.md")
            }
            if hasStore {
                let newer = NewerData(
                    isOfOtherNode: isSameNode == false, now: screen.now, progress: progress)
                try newer.keep(of: data + "/queue", in: draft + "/queue", &report)
            }
            try RocksQueue.markRestored(directory: draft + "/queue")
        }
    }

    /// The node must own the files that the store creates.
    private func asOwner<Value>(_ work: () throws -> Value) throws -> Value {
        guard let owner else { return try work() }
        return try Privileges.acting(as: owner, user: ground.user) { Result(catching: work) }.get()
    }
}
