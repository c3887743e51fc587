import Glibc
package import LocalSubmission
package import MailValues
import SmallFiles
import Sockets

/// Finds the node's `inside` listener and connects to it.
package enum InsideSocket {
    static let connectTimeout: Duration = .seconds(10)
    /// Long, because a node that answers can still refuse a wrong address to the caller.
    package static let greetingTimeout: Duration = .seconds(60)
    private static let fileOctets = 256

    package struct Failure: Error, CustomStringConvertible {
        package let message: String

        package init(message: String) { self.message = message }

        package var description: String { message }
    }

    /// The node's runtime directory, which `CHAPPE_RUNTIME` overrides.
    package static var folder: String {
        getenv("CHAPPE_RUNTIME").map { String(cString: $0) } ?? InsideAddress.folder
    }

    /// Reads the address from the node's runtime directory.
    package static func address() throws(Failure) -> InsideAddress {
        let path = "\(folder)/\(InsideAddress.fileName)"
        do throws(InsideAddress.Missing) {
            return try InsideAddress(published: text(of: path), path: path)
        } catch {
            throw Failure(message: error.message)
        }
    }

    private static func text(of path: String) -> String? {
        try? String(decoding: SmallFile(path).read(limitOctets: fileOctets), as: UTF8.self)
    }

    /// A connected socket that does not block.
    package static func connect(to address: InsideAddress) throws(Failure) -> Int32 {
        let target = SocketAddress(address.address, port: address.port)
        let handle = target.makeSocket()
        guard handle >= 0 else { throw failure(address, errno) }
        var code = target.pass { Glibc.connect(handle, $0, $1) }
        if code == EINPROGRESS {
            code = ETIMEDOUT
            if wait(handle, for: POLLOUT, until: SystemMoment.now + connectTimeout) {
                var size = socklen_t(MemoryLayout<Int32>.size)
                getsockopt(handle, SOL_SOCKET, SO_ERROR, &code, &size)
            }
        }
        guard code == 0 else {
            close(handle)
            throw failure(address, code)
        }
        return handle
    }

    private static func failure(_ address: InsideAddress, _ code: Int32) -> Failure {
        Failure(
            message:
                "the node does not answer at \(address): \(String(cString: strerror(code))). It may be stopped or drained. Run: chappe status"
        )
    }

    /// Returns false if the socket is not ready by the deadline.
    package static func wait(_ handle: Int32, for events: Int32, until deadline: Timestamp) -> Bool {
        var entry = pollfd(fd: handle, events: Int16(events), revents: 0)
        while true {  // ends: with an event, or at the deadline
            let left = (deadline - SystemMoment.now).wholeMilliseconds
            guard left > 0 else { return false }
            let count = poll(&entry, 1, Int32(clamping: left))
            if count > 0 { return true }
            if count < 0 && errno != EINTR { return false }
        }
    }
}

/// The monotonic clock.
package enum SystemMoment {
    package static var now: Timestamp {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Timestamp(milliseconds: Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }
}
