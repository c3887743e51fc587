import ArgumentParser
import HostSystem
import MailValues
import QueueEngine
import QueueStorage

/// `chappe store count DIR`: how many messages a store holds, while no node has it open.
struct StoreCountCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "count", abstract: "Count the messages in the store of a stopped node.")

    @Argument(help: "The store's directory.") var directory = "/var/lib/chappe/queue"

    func perform(on screen: Screen) throws -> Outcome {
        Privileges.raiseDescriptorLimit()
        var count = 0
        let store = try RocksQueue.open(directory: directory, options: .forTools, now: WallClock.now())
        defer { store.close() }
        try store.scan { _ in
            count += 1
            return true
        }
        screen.say("\(count)")
        return .ok
    }
}
