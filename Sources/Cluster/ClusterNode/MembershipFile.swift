import Glibc

/// An empty file in the data directory that exists while the node is a member of a cluster.
///
/// The membership itself is in the store. The keys cannot show that it is missing, because a single node has keys too.
struct MembershipFile: Sendable {
    let path: String

    init(folder: String) { path = "\(folder)/cluster.member" }

    var exists: Bool { access(path, F_OK) == 0 }

    /// A failure costs only a warning, and the next start tries again.
    func create() {
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        if file >= 0 { close(file) }
    }

    func remove() { unlink(path) }
}
