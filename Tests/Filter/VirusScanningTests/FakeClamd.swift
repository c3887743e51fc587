import FoundationEssentials
import Glibc
import Synchronization
import Threads
import VirusProtocols

/// A clamd on a Unix socket in a folder of its own. It replies to a scan with the last line of the message.
final class FakeClamd: Sendable {
    struct State {
        var hangs = false
        /// It closes the connection at the next scan.
        var dropsOnce = false
        var commands: [String] = []
        var message = ""
    }

    let folder = "/tmp/chappe-test-\(UUID())"
    let state = Mutex(State())
    private let listener = socket(AF_UNIX, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)

    var address: ScannerAddress { ScannerAddress("\(folder)/socket")! }

    init() {
        mkdir(folder, 0o700)
        var unix = sockaddr_un()
        unix.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &unix.sun_path) { $0.copyBytes(from: address.description.utf8) }
        _ = withUnsafeBytes(of: unix) {
            bind(listener, $0.assumingMemoryBound(to: sockaddr.self).baseAddress, socklen_t($0.count))
        }
        listen(listener, 64)
        WorkerThread(name: "clamd") { [self] in
            while case let peer = accept(listener, nil, nil), peer >= 0 {
                WorkerThread(name: "clamd") { self.serve(peer) }.letGo()
            }
        }.letGo()
    }

    deinit { close(listener) }

    func stop() {
        shutdown(listener, CInt(SHUT_RDWR))
        try? FileManager.default.removeItem(atPath: folder)
    }

    func count(_ command: String) -> Int { state.withLock { $0.commands.count { $0 == "z" + command } } }

    private func serve(_ peer: CInt) {
        defer { close(peer) }
        func read(_ count: Int) -> [UInt8]? {
            var octets = [UInt8](repeating: 0, count: count)
            return count > 0 && recv(peer, &octets, count, CInt(MSG_WAITALL)) == count ? octets : nil
        }
        for number in 0... {
            var command = ""
            while let octet = read(1), octet != [0] { command += String(decoding: octet, as: UTF8.self) }
            state.withLock { $0.commands.append(command) }
            let reply: String
            switch command {
            case "zIDSESSION": continue
            case "zRELOAD": reply = "RELOADING"
            // The time at which a ManualClock starts.
            case "zVERSION": reply = "ClamAV 1.4.3/7/Fri Jan 15 08:00:00 2027"
            case "zINSTREAM" where !state.withLock({ exchange(&$0.dropsOnce, with: false) }):
                var message = ""
                while let size = read(4), let chunk = read(size.reduce(0) { $0 << 8 | Int($1) }) {
                    message += String(decoding: chunk, as: UTF8.self)
                }
                state.withLock { $0.message = message }
                reply =
                    "\(number): stream: \(message.suffix(99).split(whereSeparator: \.isNewline).last ?? "")"
            default: return
            }
            if !state.withLock({ $0.hangs }) { send(peer, reply, reply.utf8.count + 1, CInt(MSG_NOSIGNAL)) }
        }
    }
}
