import CSeccomp
import Glibc

/// Confines a process with one thread, for good. Afterwards it can only compute and use the descriptors that it has.
enum Sandbox {
    private static let nobody: uid_t = 65534
    /// Every other system call fails with EPERM.
    private static let calls = [
        "recvfrom", "sendto", "poll", "ppoll", "brk", "mmap", "mremap", "munmap", "madvise", "futex",
        "getrandom",
        "clock_gettime", "restart_syscall", "rt_sigreturn", "exit", "exit_group",
    ]

    /// Returns the reason if it fails.
    static func enter() -> String? {
        // The node is protected from the out-of-memory killer, and its children would inherit that.
        if case let file = open("/proc/self/oom_score_adj", O_WRONLY), file >= 0 {
            _ = write(file, "1000", 4)
        }
        closefrom(3)
        // systemd and terminals signal all processes, but a stopping node still needs its workers.
        for number in [SIGTERM, SIGINT, SIGHUP, SIGUSR1] { signal(number, SIG_IGN) }
        // In a user namespace this can fail. The system call filter confines root too.
        if geteuid() == 0 { _ = (setgroups(0, nil), setgid(nobody), setuid(nobody)) }
        let limits = [
            (RLIMIT_AS, FileLimits.memoryOctetsMost), (RLIMIT_CPU, FileLimits.processorSecondsMost),
            (RLIMIT_CORE, 0), (RLIMIT_FSIZE, 0),
        ]
        for (resource, most) in limits {
            var limit = rlimit(rlim_cur: rlim_t(most), rlim_max: rlim_t(most))
            // EPERM means that the limit is already lower.
            guard setrlimit(Int32(resource.rawValue), &limit) == 0 || errno == EPERM else {
                return "setrlimit failed"
            }
        }
        guard let filter = seccomp_init(seccomp_action_refuse()) else {
            return "libseccomp cannot create a filter"
        }
        defer { seccomp_release(filter) }
        // A call that this architecture lacks is ignored.
        for call in calls {
            seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, seccomp_syscall_resolve_name(call), 0, nil)
        }
        // systemd's @system-service lacks seccomp(2). libseccomp then uses prctl(2).
        guard seccomp_load(filter) == 0 else { return "the kernel refuses the seccomp filter" }
        return open("/", O_RDONLY) < 0 ? nil : "the seccomp filter has no effect"
    }
}
