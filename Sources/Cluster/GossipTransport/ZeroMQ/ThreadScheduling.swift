import Glibc

/// What libzmq does first in each of its threads (`thread_t::applySchedulingParameters`): it sets the scheduling that the
/// thread has already. Where the system refuses this, libzmq aborts the whole process.
enum ThreadScheduling {
    static func check(
        set: (pthread_t, CInt, UnsafePointer<sched_param>) -> CInt = pthread_setschedparam
    ) throws(TransportError) {
        var policy: CInt = 0
        var parameters = sched_param()
        var code = pthread_getschedparam(pthread_self(), &policy, &parameters)
        if code == 0 { code = set(pthread_self(), policy, &parameters) }
        guard code == 0 else {
            throw .libraryFailed(
                during: "start a thread",
                detail: "the system refuses sched_setscheduler (\(String(cString: strerror(code)))); "
                    + "allow it in SystemCallFilter of the systemd unit")
        }
    }
}
