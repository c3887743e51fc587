import Glibc

/// A page of `ops/runbooks`, with the installed path that messages refer to.
enum Runbook: String, CaseIterable {
    case certificateExpires = "certificate-expires"
    case clock
    case diskFull = "disk-full"
    case queueGrows = "queue-grows"
    case restoreBackup = "restore-backup"
    case storeSick = "store-sick"

    static let installed = "/usr/share/doc/chappe/runbooks"

    var path: String { path { access($0, R_OK) == 0 } }

    func path(isThere: (String) -> Bool) -> String {
        let path = "\(Self.installed)/\(rawValue).md"
        return isThere(path) ? path : "ops/runbooks/\(rawValue).md"
    }
}
