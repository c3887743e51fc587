import Glibc

/// The right to change the files of a folder. Whoever reads a file in order to rewrite it takes the lock first.
///
/// The lock is on the folder, because a rename replaces the file and its lock. It needs no file of its own, and the
/// kernel ends it with the process. Readers need no lock.
package final class FolderLock: Sendable {
    /// Longer than any command needs, also one that asks DNS.
    package static let patience = Duration.seconds(60)
    private static let pauseMilliseconds: Int32 = 10

    private let descriptor: Int32

    /// Waits for the lock, and keeps it until this object ends.
    package init(_ folder: Folder, waiting patience: Duration = patience) throws(SmallFileError) {
        let descriptor = open(folder.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        let end = ContinuousClock.now + patience
        while flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            let error: SmallFileError = errno == EWOULDBLOCK ? .locked : .last
            guard error == .locked, .now < end else {
                close(descriptor)
                throw error
            }
            poll(nil, 0, Self.pauseMilliseconds)
        }
        self.descriptor = descriptor
    }

    deinit {
        // A child process that is just starting may have a copy of the descriptor.
        flock(descriptor, LOCK_UN)
        close(descriptor)
    }
}
