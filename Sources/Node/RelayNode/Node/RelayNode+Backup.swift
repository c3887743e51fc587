import AdminProtocol
import FoundationEssentials
import Glibc
import HostSystem
import NodeConfiguration
import QueueEngine
import QueueStorage
import SharedConfiguration

extension RelayNode {
    /// Saves the store, the keys and the configuration. It waits for the disk.
    func backup(to directory: String) throws(AdminProblem) -> StoreTaskAnswer {
        let dataDirectory = configuration.dataDirectory
        try Self.checkBackup(to: directory, dataDirectory: dataDirectory)
        let problems: [String]
        do {
            problems = try writeBackup(to: "/" + directory.split(separator: "/").joined(separator: "/"))
        } catch  where !store.isCertain {
            throw AdminProblem(
                .refused, "the backup failed, because this node's store is not working",
                advice: "see `chappe status`, and repeat the backup after the repair")
        } catch {
            throw Self.backupProblem(error, directory: directory, dataDirectory: dataDirectory)
        }
        let lines = [
            "written to \(directory): the store, the node's keys and its configuration",
            "it contains secrets, but not the operator key: keep a copy of that elsewhere",
            "to restore it, stop the node and run `chappe store restore \(directory)`",
        ]
        return StoreTaskAnswer(
            task: .backup, isSound: problems.isEmpty, lines: lines + problems.map { "not saved: \($0)" })
    }

    /// The backup gets its name when it is complete.
    private func writeBackup(to directory: String) throws -> [String] {
        let (tree, staging) = (FileTree(), RocksQueue.stagingDirectory(ofBackup: directory))
        try tree.create(Configuration.directory(of: directory))
        guard mkdir(staging, 0o700) == 0 else {
            throw NodeError("\(staging): \(String(cString: strerror(errno)))")
        }
        defer { try? FileManager.default.removeItem(atPath: staging) }
        let draft = staging + "/backup"
        try store.backup(to: draft)
        let problems = try sharedConfiguration.withoutChanges {
            try NodeBackup.write(of: configuration, source, into: draft)
        }
        try tree.move(draft, to: directory)
        return problems
    }

    private static func checkBackup(to directory: String, dataDirectory: String) throws(AdminProblem) {
        guard access(directory, F_OK) != 0 else {
            throw AdminProblem(
                .refused, "\(directory) exists already", advice: "give a path that does not exist yet")
        }
        let staging = RocksQueue.stagingDirectory(ofBackup: directory)
        guard access(staging, F_OK) != 0 else {
            throw AdminProblem(
                .refused, "\(staging) exists already, and the backup needs that name while it is written",
                advice: "move it away, or give another path")
        }
        guard !isPrivateTemporary(directory) else {
            throw AdminProblem(
                .refused,
                "\(directory) is in the service's private temporary directory, which systemd deletes when the node stops",
                advice: "give a path below \(dataDirectory)")
        }
    }

    /// With `PrivateTmp=yes`, systemd mounts directories named `systemd-private-…` on /tmp and /var/tmp.
    private static func isPrivateTemporary(_ path: String) -> Bool {
        guard let file = fopen("/proc/self/mountinfo", "re") else { return false }
        defer { fclose(file) }
        var buffer = [CChar](repeating: 0, count: 8192)
        while fgets(&buffer, Int32(buffer.count), file) != nil {
            let line = String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
            // proc(5): the fourth field is the mounted directory, the fifth is the mount point.
            let fields = line.split(separator: " ").map { $0.split(separator: "/") }
            guard fields.count > 4, fields[4].last == "tmp",
                path.split(separator: "/").starts(with: fields[4])
            else { continue }
            if fields[3].contains(where: { $0.hasPrefix("systemd-private-") }) { return true }
        }
        return false
    }

    private static func backupProblem(
        _ error: any Error, directory: String, dataDirectory: String
    ) -> AdminProblem {
        if case StoreError.full = error {
            return AdminProblem(
                .refused, "the backup failed: not enough disk space for \(directory)",
                advice: "free space there, or give a path on another file system")
        }
        let cause = if case StoreError.sick(let detail) = error { detail } else { "\(error)" }
        return AdminProblem(
            .refused, "the backup failed: \(cause)",
            advice:
                "the node's user must be allowed to write there; under systemd that is below \(dataDirectory)"
        )
    }
}
