import Glibc
import MailValues
import Sockets

/// A blocking SMTP client that sends commands unchanged, including invalid ones.
struct RawSMTPClient: ~Copyable {
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    struct Answer {
        var code: Int
        /// Code and text on one line.
        var text: String
        var isPositive: Bool { code / 100 == 2 }
    }

    private let descriptor: CInt
    /// Maximum length of a reply.
    private static let replyOctets = 64 << 10

    init(address: IPAddress, port: UInt16, source: IPAddress?, timeoutSeconds: Int) throws(Failure) {
        descriptor = socket(
            address.isV4 ? AF_INET : AF_INET6, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw Self.failure("socket") }
        var limit = timeval(tv_sec: timeoutSeconds, tv_usec: 0)
        let size = socklen_t(MemoryLayout<timeval>.size)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, size)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, size)
        if let source {
            guard SocketAddress(source, port: 0).pass(to: { Glibc.bind(descriptor, $0, $1) }) == 0 else {
                throw Self.failure("\(source) is not an address of this machine")
            }
        }
        guard SocketAddress(address, port: port).pass(to: { Glibc.connect(descriptor, $0, $1) }) == 0 else {
            throw Self.failure("connect")
        }
    }

    deinit { Glibc.close(descriptor) }

    func command(_ text: String) throws(Failure) -> Answer { try command(Array(text.utf8)) }

    /// Sends a line and waits for the reply to it.
    func command(_ octets: [UInt8]) throws(Failure) -> Answer {
        guard send(octets + [0x0D, 0x0A]) else { throw Self.failure("the connection broke") }
        return try reply()
    }

    /// Sends a line and ignores errors.
    func say(_ text: String) { _ = send(Array((text + "\r\n").utf8)) }

    /// Reads a reply of one or more lines (RFC 5321 §4.2.1). Speed does not matter here, so there is no buffer.
    func reply() throws(Failure) -> Answer {
        var lines: [String] = []
        var line: [UInt8] = []
        var total = 0
        while total < Self.replyOctets {
            var octet: UInt8 = 0
            let count = recv(descriptor, &octet, 1, 0)
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw Self.failure(count == 0 ? "connection closed" : "no reply") }
            total += 1
            guard octet == 0x0A else {
                line.append(octet)
                continue
            }
            if line.last == 0x0D { line.removeLast() }
            let text = String(decoding: line, as: UTF8.self)
            guard line.count >= 3, let code = Int(text.prefix(3)), (200...599).contains(code) else {
                throw Failure(description: "invalid SMTP reply: \(text.prefix(80))")
            }
            lines.append(lines.isEmpty ? text : String(text.dropFirst(4)))
            if line.count == 3 || line[3] != 0x2D {
                return Answer(code: code, text: lines.joined(separator: " "))
            }
            line = []
        }
        throw Failure(description: "the reply is too long")
    }

    private func send(_ octets: [UInt8]) -> Bool {
        var rest = octets[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes {
                Glibc.send(descriptor, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL))
            }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    private static func failure(_ what: String) -> Failure {
        Failure(
            description: errno == EAGAIN
                ? "\(what): timed out" : "\(what): \(String(cString: strerror(errno)))")
    }
}
