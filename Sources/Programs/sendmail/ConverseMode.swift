import Glibc
import LocalMail
import LocalSubmission
import MailValues
import SmallFiles

/// `-bs`: passes SMTP between standard input and output and the node.
enum ConverseMode {
    /// Idle timeout while standard input is open.
    static let silence: Duration = .seconds(600)
    /// Idle timeout after standard input has ended, possibly in the middle of a message.
    private static let silenceAtEnd: Duration = .seconds(60)

    static func run() -> SendmailExit {
        do throws(InsideSocket.Failure) {
            let handle = try InsideSocket.connect(to: try InsideSocket.address())
            defer { close(handle) }
            let deadline = SystemMoment.now + InsideSocket.greetingTimeout
            guard InsideSocket.wait(handle, for: POLLIN, until: deadline) else {
                throw InsideSocket.Failure(
                    message: "the node sends no greeting: it is frozen or overloaded. Run: chappe status")
            }
            return pass(handle) ? .accepted : .temporary
        } catch {
            if access(Spool.current.folder.path, W_OK) == 0 {
                var session = SpoolSession(because: error.message)
                return session.run()
            }
            Output.say("421 4.3.2 Mail relay not available, try again later\r\n")
            Output.complainAloud(error.message)
            return .temporary
        }
    }

    /// Returns true if the session ended normally, with the node closing the connection.
    private static func pass(_ handle: Int32) -> Bool {
        var input = CommandInput()
        var buffer = [UInt8](repeating: 0, count: 65_536)
        // The node refuses clients that send before its greeting.
        var isGreeted = false
        var hasInput = true
        while true {  // ends: with the connection, or at the idle timeout
            var entries = [
                pollfd(fd: handle, events: Int16(POLLIN), revents: 0),
                pollfd(fd: isGreeted && hasInput ? 0 : -1, events: Int16(POLLIN), revents: 0),
            ]
            let limit = hasInput ? silence : silenceAtEnd
            let count = poll(&entries, 2, Int32(clamping: limit.wholeMilliseconds))
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return false }
            if entries[0].revents != 0 {
                let count = recv(handle, &buffer, buffer.count, 0)
                if count < 0 && (errno == EAGAIN || errno == EINTR) { continue }
                guard count > 0 else { return count == 0 }
                guard write(Array(buffer[..<count]), to: 1) else { return false }
                isGreeted = true
            }
            if entries[1].revents != 0 {
                let count = read(0, &buffer, buffer.count)
                if count < 0 && (errno == EAGAIN || errno == EINTR) { continue }
                if count > 0 {
                    guard write(input.converted(buffer[..<count]), to: handle) else { return false }
                } else {
                    hasInput = false
                    // The connection stays: replies are still to come.
                    guard let farewell = input.farewell, write(farewell, to: handle) else { return false }
                }
            }
        }
    }

    static func write(_ octets: [UInt8], to descriptor: Int32) -> Bool {
        var start = 0
        while start < octets.count {
            let count = octets[start...].withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count > 0 {
                start += count
            } else if errno == EAGAIN {
                guard InsideSocket.wait(descriptor, for: POLLOUT, until: SystemMoment.now + silence) else {
                    return false
                }
            } else if errno != EINTR {
                return false
            }
        }
        return true
    }
}
