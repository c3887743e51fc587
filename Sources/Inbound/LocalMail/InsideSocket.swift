import Glibc
package import LocalSubmission
package import MailValues
import SmallFiles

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
        let family = address.address.isV4 ? AF_INET : AF_INET6
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let handle = socket(family, type, 0)
        guard handle >= 0 else { throw failure(address, errno) }
        var code: Int32 = begin(handle, address) == 0 ? 0 : errno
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

    private static func begin(_ handle: Int32, _ address: InsideAddress) -> Int32 {
        let octets = address.address.octets
        if address.address.isV4 {
            var name = sockaddr_in()
            name.sin_family = sa_family_t(AF_INET)
            name.sin_port = address.port.bigEndian
            withUnsafeMutableBytes(of: &name.sin_addr) { $0.copyBytes(from: octets) }
            return start(handle, name)
        }
        var name = sockaddr_in6()
        name.sin6_family = sa_family_t(AF_INET6)
        name.sin6_port = address.port.bigEndian
        withUnsafeMutableBytes(of: &name.sin6_addr) { $0.copyBytes(from: octets) }
        return start(handle, name)
    }

    private static func start<Name>(_ handle: Int32, _ name: Name) -> Int32 {
        withUnsafePointer(to: name) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(handle, $0, socklen_t(MemoryLayout<Name>.size))
            }
        }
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
