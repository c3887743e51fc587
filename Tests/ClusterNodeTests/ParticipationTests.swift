import AdminProtocol
import Foundation
import Testing

@testable import ClusterNode

/// Runs the scripts in `Tests/Scripts/Cluster`. A line `> event` is followed by one line `< action` for each action that
/// it must cause, in order. A line `? …` lists the commands that the node allows at that point.
@Suite("When a node accepts and delivers mail")
struct ParticipationTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "Scripts/Cluster")

    private static let events: [String: Participation.Event] = [
        "store has no cluster": .loaded(.noCluster),
        "store says evicted": .loaded(.evicted),
        "store says left": .loaded(.left),
        "entering": .entering,
        "links open": .began(needsAnswer: true),
        "links open, just admitted": .began(needsAnswer: false),
        "members answered": .answered,
        "a second without links": .startChecked(isDeaf: false, isRefused: false),
        "a second without replies": .startChecked(isDeaf: true, isRefused: false),
        "a second with the key refused": .startChecked(isDeaf: false, isRefused: true),
        "started": .started,
        "restore detected": .restoreDetected,
        "stopped": .ended(.stopped),
        "evicted": .ended(.evicted),
        "original is running": .ended(.cloned),
        "handover complete": .left,
        "departed": .departed(isQueueHeld: false),
        "departed, queue held": .departed(isQueueHeld: true),
    ]

    private static func line(_ action: Participation.Action) -> String {
        switch action {
        case .mayDeliver(let isAllowed): isAllowed ? "< deliver" : "< do not deliver"
        case .intake(let obstacle): obstacle.map { "< refuse mail: \($0)" } ?? "< accept mail"
        case .record(let condition): "< log \(condition)"
        case .exit: "< exit"
        }
    }

    private static func commands(_ machine: Participation) -> String {
        var allowed: [String] = []
        if machine.isOut, !machine.mustRestart { allowed.append("join") }
        if !machine.isOut, machine.leaveObstacle(isDeaf: false) == nil { allowed.append("leave") }
        if (try? machine.checkCommand()) != nil { allowed.append("order") }
        return "? " + (allowed.isEmpty ? "none" : allowed.joined(separator: ", "))
    }

    @Test("each script's events cause exactly its actions")
    func scripts() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
        #expect(!names.isEmpty)
        for name in names {
            let expected = try String(contentsOf: Self.folder.appending(path: name), encoding: .utf8)
                .components(separatedBy: "\n").filter { !$0.isEmpty && !$0.hasPrefix("#") }
            var machine = Participation(patience: .seconds(5))
            var actual: [String] = []
            for line in expected {
                if line.hasPrefix("?") { actual.append(Self.commands(machine)) }
                guard line.hasPrefix("> ") else { continue }
                let event = try #require(Self.events[String(line.dropFirst(2))], "\(name): \(line)")
                actual += [line] + machine.handle(event).map(Self.line)
            }
            #expect(actual == expected, "\(name)")
        }
    }

    @Test(
        "no late news from the members ends a quarantine",
        arguments: [Participation.Event.restoreDetected, .ended(.evicted), .ended(.cloned)],
        [
            Participation.Event.answered, .started, .startChecked(isDeaf: false, isRefused: false),
            .restoreDetected,
        ])
    func quarantineLasts(cause: Participation.Event, news: Participation.Event) {
        var machine = Participation(patience: .seconds(5))
        _ = machine.handle(.began(needsAnswer: true))
        _ = machine.handle(cause)
        #expect(machine.handle(news) == [])
        #expect(!machine.mayDeliver && machine.obstacle != nil)
    }
}
