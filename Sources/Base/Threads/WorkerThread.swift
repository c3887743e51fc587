import Glibc
import Synchronization

/// A thread for blocking work, which must not run on the cooperative pool or on an event loop.
///
/// Its owner must call `join` or `letGo`.
package final class WorkerThread: Sendable {
    private static let (retryPause, warningPause) = (Duration.milliseconds(250), Duration.seconds(60))
    private static let advice = "raise the limit of threads (TasksMax, pids.max, ulimit -u) or of memory"
    private static let nextWarning = Mutex(ContinuousClock.now)

    private let handle: pthread_t

    private final class Body {
        let name: String
        let run: @Sendable () -> Void
        init(name: String, run: @escaping @Sendable () -> Void) {
            self.name = name
            self.run = run
        }
    }

    /// For the threads that a process starts with. If the system refuses one, the process ends with a message.
    ///
    /// The system shows at most 15 octets of `name`.
    package init(name: String, _ run: @escaping @Sendable () -> Void) {
        guard let handle = Self.create(Body(name: name, run: run)) else {
            Self.report("error: cannot start the thread \(name)")
            _exit(EX_OSERR)
        }
        self.handle = handle
    }

    /// For a job of a running process. Returns at once. If the system refuses a thread, the job begins when one is free.
    package static func detach(name: String, _ run: @escaping @Sendable () -> Void) {
        if !detachIfAllowed(name: name, run) { Task.detached { await Self.run(name: name, run) } }
    }

    /// Runs a job on its own thread, and waits for a thread if the system refuses one.
    ///
    /// Returns nil if the task is cancelled during that wait. A job that has begun is awaited.
    package static func run<Value: Sendable>(
        name: String, _ job: @escaping @Sendable () -> Value
    ) async -> Value? {
        repeat {
            let value: Value? = await withCheckedContinuation { continuation in
                let hasBegun = detachIfAllowed(name: name) { continuation.resume(returning: .some(job())) }
                if !hasBegun { continuation.resume(returning: nil) }
            }
            if let value { return value }
            let isWarningDue = nextWarning.withLock { next in
                guard next <= .now else { return false }
                next = .now + warningPause
                return true
            }
            if isWarningDue { report("warning: work waits, because the thread \(name) cannot start") }
        } while (try? await Task.sleep(for: retryPause)) != nil
        return nil
    }

    /// Returns false if the system refuses a thread.
    package static func detachIfAllowed(name: String, _ run: @escaping @Sendable () -> Void) -> Bool {
        guard let handle = create(Body(name: name, run: run)) else { return false }
        pthread_detach(handle)
        return true
    }

    /// Returns an error text if `count` more threads cannot start now. Some libraries abort the process in that case.
    package static func obstacle(toStarting count: Int) -> String? {
        let end = Semaphore()
        // Two more, because a joined thread still counts against the limit for a moment.
        let wanted = count + 2
        let handles = (0..<wanted).compactMap { _ in create(Body(name: "probe") { end.wait() }) }
        for _ in handles { end.signal() }
        for handle in handles { pthread_join(handle, nil) }
        return handles.count == wanted ? nil : "the system refuses further threads; \(advice)"
    }

    private static func create(_ body: Body) -> pthread_t? {
        var handle = pthread_t()
        let retained = Unmanaged.passRetained(body)
        let result = pthread_create(
            &handle, nil,
            { argument in
                let body = Unmanaged<Body>.fromOpaque(argument!).takeRetainedValue()
                setName(body.name)
                body.run()
                return nil
            }, retained.toOpaque())
        guard result != 0 else { return handle }
        retained.release()
        return nil
    }

    private static func report(_ problem: String) {
        let line = "\(problem); \(advice)\n"
        _ = write(STDERR_FILENO, line, line.utf8.count)
    }

    package func join() { pthread_join(handle, nil) }

    /// It ends when its work does, and nobody waits for it.
    package func letGo() { pthread_detach(handle) }

    /// The calling thread sleeps; for spans far below those that a test could wait for.
    package static func nap(_ span: Duration) {
        let (seconds, attoseconds) = span.components
        var left = timespec(tv_sec: Int(seconds), tv_nsec: Int(attoseconds / 1_000_000_000))
        nanosleep(&left, nil)
    }
}

/// The name of the calling thread, for those who look at it from outside.
private func setName(_ name: String) {
    let file = open("/proc/thread-self/comm", O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { return }
    _ = name.withCString { write(file, $0, strlen($0)) }
    close(file)
}
