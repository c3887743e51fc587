import Glibc
import HostSystem
import LocalMail
import LocalSubmission
import NodeConfiguration
import RoutingPolicy
import SmallFiles

/// The folders that a node writes to.
enum NodeFolders {
    /// Makes those that are missing, for us or for `owner`.
    static func prepare(_ configuration: Configuration, owner: Privileges.Identity?) throws(NodeError) {
        try make(configuration.dataDirectory, owner: owner)
        if let file = configuration.events.file { try make(parent(of: file), owner: owner, mode: 0o750) }
        // The socket's folder is entered by the group that may ask.
        try make(parent(of: configuration.admin.socket), owner: owner, mode: 0o755)
        guard configuration.listeners.contains(where: { $0.kind == .inside }) else { return }
        do { try make(spool(configuration).folder.path, owner: owner, mode: Spool.folderMode) } catch {
            // Only the second call, without root, says so.
            if owner == nil {
                NodeLog.say("warning: sendmail keeps no mail while the node is stopped: \(error)")
            }
        }
    }

    /// The standard spool belongs to the node that `sendmail` finds without `CHAPPE_RUNTIME`.
    static func spool(_ configuration: Configuration) -> Spool {
        let runtime = getenv("RUNTIME_DIRECTORY").map { String(cString: $0) }
        let folders = InsideAddress.folders(socket: configuration.admin.socket, runtime: runtime)
        return Spool(runtime: folders.first { $0 == InsideAddress.folder } ?? folders[0])
    }

    static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    private static func make(
        _ path: String, owner: Privileges.Identity?, mode: UInt32 = 0o700
    ) throws(NodeError) {
        if access(path, F_OK) == 0 { return }
        let above = parent(of: path)
        if above != path && access(above, F_OK) != 0 { try make(above, owner: owner, mode: 0o755) }
        guard mkdir(path, mode) == 0 || errno == EEXIST, chmod(path, mode) == 0 else {
            throw NodeError("\(path): cannot create the directory: \(String(cString: strerror(errno)))")
        }
        if let owner, chown(path, owner.user, owner.group) != 0 {
            throw NodeError("\(path): cannot change the owner: \(String(cString: strerror(errno)))")
        }
    }
}
