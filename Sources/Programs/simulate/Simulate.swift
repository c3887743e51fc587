import ArgumentParser
import ClusterSimulation
import Foundation
import LimitSimulation
import SharingSimulation

/// Runs a cluster of made-up nodes on virtual time, and watches the promises.
@main
struct Simulate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Runs the cluster's machines on virtual time and watches what is promised.",
        discussion: """
            A scenario is a file below cluster/scenarios, by its name, or any file. `all` stands for all of them.
            Exit status 1: a promise was broken; the seed that shows it again is printed.
            """)

    @Option(help: "Nodes of the cluster.")
    var nodes = 5
    @Option(help: "The first seed.")
    var seed: UInt64 = 1
    @Option(help: "How many seeds, one after the other.")
    var seeds: UInt64 = 1
    @Option(help: "A name below cluster/scenarios, a file, or `all`.")
    var scenario: [String] = ["all"]
    @Option(help: "Where the scenarios lie.")
    var folder = "cluster/scenarios"
    @Option(help: "Run for so many seconds in place of the scenario's.")
    var seconds: Double?
    @Option(help: "Threads; 0 is one for each processor.")
    var threads = 0
    @Option(help: "Instead of a scenario, send to a provider with limits under this coordinator.")
    var limits: LimitWorld.Coordinator?
    @Flag(help: "Instead of a scenario, run replicated tables, shared files and calls under random faults.")
    var sharing = false

    @Flag(help: "Instead of a scenario, change customer objects while writers fail and members change.")
    var customers = false

    @Flag(help: "Instead of a scenario, copy and take over mail under random faults.")
    var copies = false

    @Flag(
        help:
            "Instead of a scenario, move a floating address and change members and etcd under random faults.")
    var floating = false

    func validate() throws {
        guard (1...4_096).contains(nodes) else { throw ValidationError("a cluster has 1 to 4096 nodes") }
        if limits != nil, seconds != nil || threads != 0 {
            FileHandle.standardError.write(Data("warning: --limits ignores --seconds and --threads\n".utf8))
        }
        if sharing || customers || copies || floating, limits != nil || seconds != nil || threads != 0 {
            throw ValidationError(
                "--sharing, --customers, --copies and --floating take only --nodes, --seed and --seeds")
        }
    }

    func run() async throws {
        if sharing {
            for seed in seed..<seed + seeds { _ = try await SharingWorld(nodeCount: nodes, seed: seed).run() }
            return Self.say("sharing, \(nodes) nodes, \(seeds) seeds: no invariant violated")
        }
        if copies {
            var (accepted, duplicates, reordered) = (0, 0, 0)
            for seed in seed..<seed + seeds {
                let counts = try await CopyWorld(nodeCount: nodes, seed: seed).run()
                (accepted, duplicates) = (accepted + counts.accepted, duplicates + counts.duplicates)
                reordered += counts.reordered
            }
            return Self.say(
                "copies, \(nodes) nodes, \(seeds) seeds: \(accepted) messages, \(reordered) calls out of order, \(duplicates) repeated after a take-over, no invariant violated"
            )
        }
        if customers {
            let sum = try await CustomerWorld.run(
                nodeCount: nodes, seeds: seed..<seed + seeds,
                atOnce: ProcessInfo.processInfo.activeProcessorCount)
            return Self.say(
                "customers, \(nodes) nodes, \(seeds) seeds: \(sum.acknowledged) changes acknowledged, \(sum.refused) refused, "
                    + "\(sum.failOvers) fail-overs, no invariant violated")
        }
        if floating {
            var (moves, decisions) = (0, 0)
            for seed in seed..<seed + seeds {
                let counts = try await FloatingWorld(nodeCount: nodes, seed: seed).run()
                (moves, decisions) = (moves + counts.moves, decisions + counts.decisions)
            }
            return Self.say(
                "floating, \(nodes) nodes, \(seeds) seeds: \(moves) moves of the address, \(decisions) other decisions, no invariant violated"
            )
        }
        if let limits { return try watchLimits(limits) }
        var isWhole = true
        for var scenario in try scenarios() {
            scenario.seconds = seconds ?? scenario.seconds
            let began = ContinuousClock.now
            let (figures, broken) = watch(scenario)
            let took = ContinuousClock.now - began
            Self.say(Report.line(scenario, nodes: nodes, seeds: seeds, figures, took: took))
            if let broken {
                Self.say("\(broken)")
                isWhole = false
            }
        }
        if !isWhole { throw ExitCode(1) }
    }

    /// At once, also into a file: a long run is watched.
    static func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }

    /// All seeds of one scenario, on as many threads as there are; of several broken runs the lowest seed counts.
    private func watch(_ scenario: Scenario) -> (Figures, BrokenPromise?) {
        let width = max(1, threads > 0 ? threads : ProcessInfo.processInfo.activeProcessorCount)
        let harvest = Harvest()
        let (first, count, nodes) = (seed, seeds, nodes)
        DispatchQueue.concurrentPerform(iterations: min(width, Int(count))) { _ in
            while let turn = harvest.next(below: count) {
                let world = World(scenario, nodes: nodes, seed: first + turn)
                let broken = world.run()
                harvest.add(world.figures, broken)
            }
        }
        return harvest.all
    }

    private func scenarios() throws -> [Scenario] {
        var paths: [String] = []
        for name in scenario {
            if name == "all" {
                let files = try FileManager.default.contentsOfDirectory(atPath: folder)
                paths += files.filter { $0.hasSuffix(".json") }.sorted().map { "\(folder)/\($0)" }
            } else {
                paths.append(name.hasSuffix(".json") ? name : "\(folder)/\(name).json")
            }
        }
        return try paths.map { path in
            let data = try Data(contentsOf: URL(filePath: path))
            do { return try JSONDecoder().decode(Scenario.self, from: data) } catch {
                throw ValidationError("\(path): \(error)")
            }
        }
    }
}

/// What several threads bring in; a lock guards all of it.
private final class Harvest: @unchecked Sendable {
    private let lock = NSLock()
    private var figures = Figures()
    private var broken: BrokenPromise?
    private var turn: UInt64 = 0

    func next(below count: UInt64) -> UInt64? {
        lock.withLock {
            guard turn < count else { return nil }
            defer { turn += 1 }
            return turn
        }
    }

    func add(_ figures: Figures, _ broken: BrokenPromise?) {
        lock.withLock {
            self.figures.add(figures)
            guard let broken, broken.seed < self.broken?.seed ?? .max else { return }
            self.broken = broken
        }
    }

    var all: (Figures, BrokenPromise?) { lock.withLock { (figures, broken) } }
}
