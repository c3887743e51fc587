import Glibc
import Synchronization

/// How long work may wait for other work without leaving a core idle.
///
/// The time grows while the node's cores, or those of the whole machine, are busy. It shrinks when they have time to spare.
package struct CoreSlack: Sendable {
    /// The times that a group of cores has had, and has left unused, since some start.
    struct Use {
        var all = Duration.zero
        var idle = Duration.zero

        /// 100 if nothing was measured.
        var idlePercent: Double { all > .zero ? idle * 100 / all : 100 }

        static func - (new: Use, old: Use) -> Use { Use(all: new.all - old.all, idle: new.idle - old.idle) }
    }

    struct Sample {
        var node = Use()
        /// Stays zero if `/proc/stat` is hidden, as in the systemd unit.
        var machine = Use()

        func idlePercent(since old: Sample) -> Double {
            let (node, machine) = (node - old.node, machine - old.machine)
            let isOwnLoad = (node.all - node.idle) * 100 >= machine.all * ownPercentLeast
            return min(node.idlePercent, isOwnLoad ? machine.idlePercent : 100)
        }
    }

    static let interval = Duration.milliseconds(100)
    static let (step, longest) = (Duration.milliseconds(5), Duration.milliseconds(40))
    /// The wait doubles below `busy` and halves above `spare`. On two cores, the kernel counts idle time in steps of 5 %.
    static let idlePercents = (busy: 10.0, spare: 15.0)
    /// If the node has a smaller share of a busy machine, the load is that of its neighbours.
    static let ownPercentLeast = 25

    private static let shared = Mutex(CoreSlack())
    private static let latest = Mutex(Duration.zero)

    private var last = Sample()
    private var lastAt = Duration.zero
    private var slack = Duration.zero

    /// Reading `/proc/stat` takes longer with more cores. Meanwhile other threads get the previous value.
    package static var current: Duration {
        let now = time(of: CLOCK_MONOTONIC)
        let new = shared.withLockIfAvailable {
            $0.value(at: now) {
                Sample(
                    node: use(of: .usable, in: now, used: time(of: CLOCK_PROCESS_CPUTIME_ID)),
                    machine: use(inStat: ControlGroups.read("/proc/stat")))
            }
        }
        return latest.withLock {
            $0 = new ?? $0
            return $0
        }
    }

    mutating func value(at now: Duration, sample: () -> Sample) -> Duration {
        guard now - lastAt >= Self.interval else { return slack }
        let new = sample()
        let idle = new.idlePercent(since: last)
        if idle < Self.idlePercents.busy {
            slack = min(max(slack * 2, Self.step), Self.longest)
        } else if idle > Self.idlePercents.spare {
            slack = slack <= Self.step || now - lastAt > Self.interval * 2 ? .zero : slack / 2
        }
        (last, lastAt) = (new, now)
        return slack
    }

    static func use(of cores: Cores, in time: Duration, used: Duration) -> Use {
        let all = time * cores.capacity
        return Use(all: all, idle: all - used)
    }

    /// The first line has the ticks for user, nice, system, idle, iowait, irq, softirq and steal; see proc(5).
    ///
    /// Niced processes would give way to the node, so their time counts as idle.
    static func use(inStat text: String) -> Use {
        let ticks = text.prefix { $0 != "\n" }.split(separator: " ").compactMap { Int($0) }
        guard ticks.count >= 8 else { return Use() }
        let times = ticks.prefix(8).map { Duration.milliseconds(10) * $0 }
        return Use(all: times.reduce(.zero, +), idle: times[1] + times[3] + times[4])
    }

    private static func time(of clock: clockid_t) -> Duration {
        var time = timespec()
        clock_gettime(clock, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
