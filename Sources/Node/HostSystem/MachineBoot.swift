import Glibc
import SmallFiles

/// Tells a restart of the node from a restart of its machine.
package enum MachineBoot {
    /// The kernel makes a new one at each boot. The systemd unit hides the file, and sets the variable instead.
    package static var id: String? {
        getenv("CHAPPE_BOOT_ID").map { String(cString: $0) }
            ?? (try? SmallFile("/proc/sys/kernel/random/boot_id").read(limitOctets: 64)).map {
                String(decoding: $0.prefix { $0 > 0x20 }, as: UTF8.self)
            }
    }
}
