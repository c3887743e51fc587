import Glibc
import Synchronization

/// The worker process: the node's own program, started again with a hidden argument.
///
/// Its standard input is a socket. It first sends a frame that is empty, or says why it cannot work. Each request is the
/// number of attachments that share the limits, 1 if QR codes are read or else 0, a frame with a name and a frame with
/// content. The reply is a frame with a `FileReport`.
package enum InspectionWorker {
    package static let argument = "--inspect-files"
    private static let isOffered = Atomic(false)

    /// Nil unless this program has called `runIfRequested`. The path still works after an upgrade replaced the file.
    package static var command: [String]? {
        isOffered.load(ordering: .relaxed) ? ["/proc/self/exe", argument] : nil
    }

    /// Call it first in `main`, before any thread starts. In a worker process it does not return.
    package static func runIfRequested() {
        guard CommandLine.arguments.dropFirst() == [argument] else {
            return isOffered.store(true, ordering: .relaxed)
        }
        // The only way out is that the node closes the socket.
        try? serve(Channel(descriptor: STDIN_FILENO))
        _exit(0)
    }

    private static func serve(_ channel: Channel) throws(InspectionFailure) {
        // libarchive converts names to the charset of the locale.
        setlocale(LC_CTYPE, "C.UTF-8")
        let magic = Magic()
        let libraries = try? CodeReader.Libraries()
        let problem = magic == nil ? "libmagic cannot load its database" : Sandbox.enter()
        try channel.send(frame: Array((problem ?? "").utf8))
        while problem == nil {
            let shares = max(1, try channel.receiveNumber())
            let readsCodes = try channel.receiveNumber() != 0
            let name = String(
                decoding: try channel.receiveFrame(limit: FileEntry.nameOctetsLongest), as: UTF8.self)
            let content = try channel.receiveFrame(limit: FileLimits.fileOctetsLargest)
            let codes = readsCodes ? libraries.map { CodeReader($0, shares: shares) } : nil
            var report = Unpacker(name: name, content: content, shares: shares, magic: magic, codes: codes)
                .report
            if readsCodes, libraries == nil { report.entries[0].traits.insert(.librariesMissing) }
            try channel.send(frame: report.encoded)
        }
    }
}
