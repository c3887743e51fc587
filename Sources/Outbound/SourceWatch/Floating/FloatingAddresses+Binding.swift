import ChildProcesses
import MailValues
import Services
import Synchronization
import Telemetry
import Threads

/// Runs the bind command, so that the machine has exactly the addresses that the node may use.
extension FloatingAddresses {
    static let pauseAfterFailure = Duration.seconds(60)
    /// An address that is missing this long after its `add` is added again. A restart of the network removes it.
    private static let bindTime = Duration.seconds(10)
    private static let commandTimeLongest = Duration.seconds(60)

    /// For each address whose command must run, whether it is to be added.
    private var commands: [IPAddress: Bool] {
        let now = seams.uptime()
        return state.withLock { state in
            for (address, at) in state.boundAt where state.command != nil && at + Self.bindTime <= now {
                if state.isBound[address] == true, !seams.hasAddress(state.locals[address] ?? address) {
                    state.isBound[address] = false
                }
            }
            // At first `isBound` is nil, because a process that has crashed may have left the address behind.
            let known = Set(state.homes.keys).union(state.isBound.keys).union(state.failures.keys)
            return known.reduce(into: [:]) { commands, address in
                let (isWanted, isBound) = (state.leases[address] != nil, state.isBound[address])
                if isWanted != isBound, state.pausedUntil[address] ?? now <= now {
                    commands[address] = isWanted
                }
            }
        }
    }

    package func runCommands() async {
        for (address, isAdded) in commands.sorted(by: { !$0.value && $1.value }) {
            let (program, wasBound) = state.withLock { ($0.command, $0.isBound[address] == true) }
            let local = state.withLock { $0.locals[address] ?? address }
            // A cloud's API may take the address from the node that uses it.
            let (verb, isNeeded) = (
                isAdded ? "add" : "remove", isAdded || wasBound || seams.hasAddress(local)
            )
            let failure =
                if let program, isNeeded { await seams.run([program, verb, "\(local)"]) } else {
                    String?.none
                }
            if let program, isAdded, failure != nil { await undoAdding(address, as: local, with: program) }
            let isDone = failure == nil || !isAdded && !seams.hasAddress(local)
            let isNews = isDone && (isAdded || wasBound)
            state.withLock { state in
                if isDone { (state.isBound[address], state.boundAt[address]) = (isAdded, seams.uptime()) }
                state.pausedUntil[address] = isDone ? nil : seams.uptime() + Self.pauseAfterFailure
                state.failures[address] = isDone ? nil : "`\(verb) \(local)` has failed: \(failure ?? "")"
            }
            expire()
            guard isNews else { continue }
            var event = Event(.source, at: context.clock())
            event.add("address", address.description)
            event.add("state", isAdded ? "bound" : "unbound")
            context.events.write(event.encoded())
        }
    }

    /// A command can fail after it has added the address. Call this before the pause lets another member add it.
    private func undoAdding(_ address: IPAddress, as local: IPAddress, with program: String) async {
        // `hasAddress` does not see a route or a tentative IPv6 address. During the lease, `remove` harms no other node.
        guard mayUse(address) || seams.hasAddress(local) else { return }
        _ = await seams.run([program, "remove", "\(local)"])
        if seams.hasAddress(local) { state.withLock { $0.isBound[address] = nil } }
    }

    /// Returns why the command has failed.
    static func run(_ command: [String]) async -> String? {
        await withCheckedContinuation { continuation in
            WorkerThread.detach(name: "bind-command") {
                do {
                    let (child, end) = (
                        try ChildProcess(command, environment: nil, output: 2),
                        ContinuousClock.now + commandTimeLongest
                    )
                    while child.poll() == nil, .now < end { WorkerThread.nap(.milliseconds(20)) }
                    // If it still runs, it is killed with its group.
                    let ending = child.poll()
                    continuation.resume(
                        returning: ending == .exit(code: 0) ? nil : ending?.description ?? "it took too long")
                } catch { continuation.resume(returning: "\(error)") }
            }
        }
    }
}
