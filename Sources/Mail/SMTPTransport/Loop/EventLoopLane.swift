internal import CLibevent
import Glibc
import MailValues
import Synchronization

/// One libevent loop that also runs jobs and Swift tasks.
///
/// A task that prefers the loop of its connection needs no wake-up of another thread for each reply.
package final class EventLoopLane: Lane, TaskExecutor, @unchecked Sendable {
    // @unchecked: an event base without locks belongs to one thread. Other threads use only `inbox` and `thread`.

    /// Octets of one read. After them, the other connections get their turn.
    static let readOctets = 8_192
    /// Rounds of jobs that were added by jobs, before the sockets get their turn.
    static let jobRoundsPerTurn = 16

    private enum Job {
        case closure(@Sendable () -> Void)
        case task(UnownedJob)
    }

    private struct Inbox {
        var jobs: [Job] = []
        var needsWakeUp = false
        var isClosed = false
    }

    let base: OpaquePointer
    /// Shared by all connections, so that an idle one holds no buffer.
    let readBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: readOctets, alignment: 16)
    let plaintextBuffer = UnsafeMutableRawBufferPointer.allocate(
        byteCount: readOctets + 2 * TLSSession.recordOctets, alignment: 16)
    /// Open connections by file descriptor.
    var connections: [CInt: Connection] = [:]

    private let inbox = Mutex(Inbox())
    private let thread = Atomic<pthread_t>(0)
    private let wakeUp = eventfd(0, CInt(EFD_CLOEXEC | EFD_NONBLOCK))
    private var spareJobs: [Job] = []
    private var isWaiting = false
    private var isStopping = false

    init() {
        let options = event_config_new()
        defer { event_config_free(options) }
        event_config_require_features(options, CInt(EV_FEATURE_ET.rawValue))
        event_config_set_flag(
            options, CInt(EVENT_BASE_FLAG_NOLOCK.rawValue | EVENT_BASE_FLAG_IGNORE_ENV.rawValue))
        guard wakeUp >= 0, let base = event_base_new_with_config(options) else {
            fatalError("cannot create an event loop: raise LimitNOFILE, or lower `event-loops`")
        }
        self.base = base
    }

    deinit {
        event_base_free(base)
        close(wakeUp)
        readBuffer.deallocate()
        plaintextBuffer.deallocate()
    }

    // MARK: From any thread

    var isCurrent: Bool { thread.load(ordering: .relaxed) == pthread_self() }

    /// Runs the job at once if the caller is on this loop, otherwise in the next turn.
    package func run(_ job: @escaping @Sendable () -> Void) {
        if isCurrent { job() } else { runLater(job) }
    }

    /// Runs the job after those that are waiting. Returns false, and drops it, if the loop has stopped.
    @discardableResult
    package func runLater(_ job: @escaping @Sendable () -> Void) -> Bool { add(.closure(job)) }

    /// Runs the job on the loop and returns its result, or nil if the loop has stopped.
    func result<Value: Sendable>(of job: @escaping @Sendable () -> Value) async -> Value? {
        await withCheckedContinuation { continuation in
            if !runLater({ continuation.resume(returning: job()) }) { continuation.resume(returning: nil) }
        }
    }

    package func enqueue(_ job: consuming ExecutorJob) { _ = add(.task(UnownedJob(job))) }

    /// Makes `serve` return.
    func stop() { runLater { self.isStopping = true } }

    private func add(_ job: Job) -> Bool {
        let (isAdded, mustWake) = inbox.withLock { inbox in
            guard !inbox.isClosed else { return (false, false) }
            inbox.jobs.append(job)
            return (true, exchange(&inbox.needsWakeUp, with: false))
        }
        if mustWake { eventfd_write(wakeUp, 1) }
        return isAdded
    }

    // MARK: On the loop's thread

    /// Runs the loop on the calling thread until `stop`, then closes all connections and finishes the waiting jobs.
    func serve() {
        thread.store(pthread_self(), ordering: .relaxed)
        // Edge-triggered, each write is an event, so the counter needs no read.
        let watch = Watch(on: self) { _ in }
        guard watch.wait(for: [.readable, .onlyChanges], of: wakeUp) else {
            fatalError("cannot start an event loop: raise fs.epoll.max_user_watches")
        }
        while !isStopping { turn(mayWait: true) }
        watch.cancel()
        while !connections.isEmpty || !closeInboxIfEmpty() {
            for connection in connections.values { connection.close() }
            runJobs()
        }
        thread.store(0, ordering: .relaxed)
    }

    /// Handles the sockets and timers that are ready, then the waiting jobs.
    func turn(mayWait: Bool) {
        isWaiting = inbox.withLock { inbox in
            inbox.needsWakeUp = mayWait && inbox.jobs.isEmpty
            return inbox.needsWakeUp
        }
        event_base_loop(base, isWaiting ? EVLOOP_ONCE : EVLOOP_ONCE | EVLOOP_NONBLOCK)
        runJobs()
    }

    /// Called before each event. From the first one on, new jobs need no system call to wake the loop.
    func endWaiting() {
        guard isWaiting else { return }
        isWaiting = false
        inbox.withLock { $0.needsWakeUp = false }
    }

    private func runJobs() {
        var jobs = exchange(&spareJobs, with: [])
        defer { spareJobs = jobs }
        for _ in 0..<Self.jobRoundsPerTurn {
            inbox.withLock { swap(&$0.jobs, &jobs) }
            if jobs.isEmpty { return }
            for job in jobs {
                switch job {
                case .closure(let body): body()
                case .task(let task): task.runSynchronously(on: asUnownedTaskExecutor())
                }
            }
            jobs.removeAll(keepingCapacity: true)
        }
    }

    private func closeInboxIfEmpty() -> Bool {
        inbox.withLock { inbox in
            inbox.isClosed = inbox.jobs.isEmpty
            return inbox.isClosed
        }
    }
}
