import Foundation
import MailValues
import QueueEngine
import Testing

@testable import Delivery

/// Runs each file in `Tests/Scripts/Dispatch`. The README there describes the format.
@Suite("Dispatch scripts")
struct DispatchScriptTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../../Scripts/Dispatch").standardized
    static let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? [])
        .filter { $0.hasSuffix(".dispatch") }.sorted()

    @Test("the scripts are found")
    func scriptsExist() { #expect(!Self.names.isEmpty) }

    @Test("each event causes exactly the actions that follow it", arguments: names)
    func script(_ name: String) throws {
        let text = try String(contentsOf: Self.folder.appending(path: name), encoding: .utf8)
        var settings = DeliverySettings.example
        var steps: [(line: Int, event: Words, actions: [String])] = []
        for (index, line) in text.components(separatedBy: "\n").enumerated() {
            let rest = String(line.dropFirst(3))
            switch line.prefix(3) {
            case "L: ": try set(Words(rest), in: &settings.limits)
            case "E: ": steps.append((index + 1, Words(rest), []))
            case "A: " where !steps.isEmpty: steps[steps.count - 1].actions.append(rest)
            default: try #require(line.isEmpty || line.hasPrefix("#"), "\(name):\(index + 1)")
            }
        }
        let driver = DispatchDriver(settings: settings, seed: 1)
        for step in steps {
            driver.log = []
            try feed(step.event, to: driver)
            try #require(driver.log == step.actions, "\(name):\(step.line)")
        }
    }

    private func set(_ words: Words, in limits: inout ConcurrencyLimits) throws {
        let value = try words.number(after: words.first)
        switch words.first {
        case "total": limits.connectionsTotal = value
        case "per-site": limits.connectionsPerSite = value
        case "per-provider": limits.connectionsPerProvider = value
        case "opening-unknown": limits.openingUnknown = value
        case "opening-newest": limits.openingNewest = value
        case "opening-slow": limits.openingSlow = value
        default: Issue.record("unknown limit \(words.first)")
        }
    }

    private func feed(_ words: Words, to driver: DispatchDriver) throws {
        let pool = words["pool"].flatMap { Int($0) } ?? 0
        func number() throws -> Int { try words.number(after: words.first) }
        func worker() throws -> Int { try words.number(after: "worker") }
        func target() throws -> String { try #require(words["to"]) }
        func domain() throws -> DomainIndex {
            let name = try #require(words[words.first])
            let index = driver.state.scheduler.index(of: Domain(name), pool: PoolID(rawValue: UInt16(pool)))
            return try #require(index)
        }
        switch words.first {
        case "mail": try driver.mail(number(), to: target().components(separatedBy: ","), pool: pool)
        case "restore":
            try driver.restore(
                number(), to: target(), due: DispatchDriver.start + .seconds(words.number(after: "due")))
        case "found": try driver.found(domain(), host: #require(words["at"]), provider: words["provider"])
        case "nxdomain": try driver.lookUpFailed(domain(), isPermanent: true)
        case "servfail": try driver.lookUpFailed(domain(), isPermanent: false)
        case "opened": try driver.opened(worker())
        case "failed": try driver.failed(worker())
        case "delivered": try driver.answered(worker(), isDelivered: true)
        case "deferred": try driver.answered(worker(), isDelivered: false)
        case "closed": try driver.closed(worker())
        case "committed":
            let message = try UInt64(number())
            let index = driver.commits.firstIndex { $0.id.low == message }
            try driver.committed(at: #require(index))
        case "settle": driver.settle()
        case "wait": try driver.wait(.seconds(number()))
        case "clock": driver.wallAhead = try .seconds(number())
        case "move": try driver.move(pool: pool, to: address(target()))
        case "pause": driver.mayDeliver = false
        case "resume": driver.mayDeliver = true
        case "stop": try driver.stop(grace: .seconds(words.number(after: "grace")))
        default: Issue.record("unknown event \(words.first)")
        }
    }
}

/// A script line, in which each value follows its keyword.
private struct Words {
    private let all: [String]

    init(_ line: String) { all = line.components(separatedBy: " ") }

    var first: String { all[0] }

    subscript(keyword: String) -> String? { all.drop { $0 != keyword }.dropFirst().first }

    func number(after keyword: String) throws -> Int {
        let value = self[keyword].flatMap { Int($0) }
        return try #require(value, "no number after \(keyword) in \(all)")
    }
}
