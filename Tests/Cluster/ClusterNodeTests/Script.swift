import Foundation
import Testing

/// Runs the scripts of one folder in `Tests/Scripts/Cluster`.
///
/// A line `> event` is followed by one line `< action` for each action that it must cause, in order. A line `@ 16` sets
/// the clock, in seconds. A line `? …` gives the state at that point. Each file starts with a new machine.
enum Script {
    static func run<Machine>(
        _ topic: String, _ initial: Machine, state: (Machine) -> String = { _ in "" },
        step: (inout Machine, _ event: String, _ seconds: Int64) -> [String]?
    ) throws {
        let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().appending(path: "Scripts/Cluster/\(topic)")
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        #expect(!names.isEmpty)
        for name in names {
            let expected = try String(contentsOf: folder.appending(path: name), encoding: .utf8)
                .components(separatedBy: "\n").filter { !$0.isEmpty && !$0.hasPrefix("#") }
            var (machine, seconds) = (initial, Int64(0))
            var actual: [String] = []
            for line in expected {
                let text = String(line.dropFirst(2))
                switch line.first {
                case "?": actual.append("? " + state(machine))
                case "@":
                    seconds = try #require(Int64(text))
                    actual.append(line)
                case ">":
                    actual.append(line)
                    actual += step(&machine, text, seconds)?.map { "< " + $0 } ?? ["unknown event"]
                default: break
                }
            }
            #expect(actual == expected, "\(topic)/\(name)")
        }
    }
}
