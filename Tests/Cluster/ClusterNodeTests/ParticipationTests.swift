import AdminProtocol
import Testing

@testable import ClusterNode

/// In these scripts, a line `? …` lists the commands that the node allows.
@Suite("When a node accepts and delivers mail")
struct ParticipationTests {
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
        case .mayDeliver(let isAllowed): isAllowed ? "deliver" : "do not deliver"
        case .intake(let obstacle): obstacle.map { "refuse mail: \($0)" } ?? "accept mail"
        case .record(let condition): "log \(condition)"
        case .exit: "exit"
        }
    }

    private static func commands(_ machine: Participation) -> String {
        var allowed: [String] = []
        if machine.isOut, !machine.mustRestart { allowed.append("join") }
        if !machine.isOut, machine.leaveObstacle(isDeaf: false) == nil { allowed.append("leave") }
        if (try? machine.checkCommand()) != nil { allowed.append("order") }
        return allowed.isEmpty ? "none" : allowed.joined(separator: ", ")
    }

    @Test("each script's events cause exactly its actions")
    func scripts() throws {
        try Script.run("Participation", Participation(patience: .seconds(5)), state: Self.commands) {
            machine, text, _ in
            Self.events[text].map { machine.handle($0).map(Self.line) }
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
