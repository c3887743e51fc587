@preconcurrency import Dispatch
import Glibc
package import HostSystem

/// Where the handler writes the number of a signal.
private nonisolated(unsafe) var signalPipeEnd: Int32 = -1  // set once, before any handler is installed

/// Runs signal handlers on a dispatch queue, where they need not be async-signal-safe.
///
/// It uses a pipe. Dispatch's signal sources start to listen some time after activation, and would miss an
/// early SIGTERM.
package final class Signals: Sendable {
    private let source: any DispatchSourceRead
    private let queue = DispatchQueue(label: "signals")

    /// One for a process, made on a thread that lives as long as it does.
    package init(_ handlers: [Int32: @Sendable () -> Void]) throws(NodeError) {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else {
            throw NodeError("out of file descriptors: \(String(cString: strerror(errno)))")
        }
        for end in ends {
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
        }
        let readingEnd = ends[0]
        signalPipeEnd = ends[1]
        source = DispatchSource.makeReadSource(fileDescriptor: readingEnd, queue: queue)
        source.setEventHandler {
            var numbers = [UInt8](repeating: 0, count: 64)
            let count = read(readingEnd, &numbers, numbers.count)
            for number in numbers.prefix(max(0, count)) { handlers[Int32(number)]?() }
        }
        source.activate()
        signal(SIGPIPE, SIG_IGN)
        // A limit on the file size must only fail the write, as a full disk does.
        signal(SIGXFSZ, SIG_IGN)
        for number in handlers.keys { Self.catchSignal(number) }
        Self.unblock(Array(handlers.keys))
    }

    /// Ignores SIGHUP, SIGUSR1 and SIGUSR2 until there are handlers for them. Without this they end a node that is still opening its
    /// store, and logrotate sends one right after a boot.
    package static func ignoreRequests() {
        for number in [SIGHUP, SIGUSR1, SIGUSR2] { signal(number, SIG_IGN) }
        // The first process of a container gets only the signals that it handles.
        if getpid() == 1 { for number in [SIGTERM, SIGINT] { signal(number) { _exit(128 + $0) } } }
    }

    /// Whoever started us may have left them blocked in all threads: this one hears them.
    private static func unblock(_ numbers: [Int32]) {
        var set = sigset_t()
        sigemptyset(&set)
        for number in numbers { sigaddset(&set, number) }
        pthread_sigmask(SIG_UNBLOCK, &set, nil)
    }

    private static func catchSignal(_ number: Int32) {
        var action = sigaction()
        action.__sigaction_handler.sa_handler = { number in
            let kept = errno
            var octet = UInt8(truncatingIfNeeded: number)
            // A full pipe means that there is enough to do already.
            _ = write(signalPipeEnd, &octet, 1)
            errno = kept
        }
        action.sa_flags = SA_RESTART
        sigaction(number, &action, nil)
    }

    deinit { source.cancel() }
}
