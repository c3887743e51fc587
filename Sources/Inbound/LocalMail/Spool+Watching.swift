import Dispatch
import Glibc
import SmallFiles

extension Spool {
    /// Waits until the directory has other files than these, or the task is cancelled. Returns at once if inotify fails.
    func waitForChange(from names: Set<String>) async {
        let descriptor = inotify_init1(CInt(IN_CLOEXEC))
        guard descriptor >= 0 else { return }
        let events = IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_DELETE_SELF | IN_MOVE_SELF
        // The watch comes first, so that no change is missed.
        guard inotify_add_watch(descriptor, folder.path, UInt32(events)) >= 0,
            (try? Set(folder.names())) == names
        else {
            close(descriptor)
            return
        }
        let (stream, change) = AsyncStream.makeStream(of: Void.self)
        let source = DispatchSource.makeReadSource(fileDescriptor: descriptor)
        source.setEventHandler { change.finish() }
        source.setCancelHandler { close(descriptor) }
        source.activate()
        for await _ in stream {}
        source.cancel()
    }
}
