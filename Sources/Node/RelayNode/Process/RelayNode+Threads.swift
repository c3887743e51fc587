import HostSystem
import NIOCore

extension RelayNode {
    /// Sets the number of SwiftNIO's threads, which serve HTTP, milters and scanners.
    ///
    /// SwiftNIO allows this once in a process, before their first use.
    package static func sizeSharedThreads() {
        NIOSingletons.groupLoopCountSuggestion = Cores.usable.eventLoops
    }
}
