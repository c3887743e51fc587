import Foundation
import Testing

/// One file of `Tests/Scripts/Handover`: events for node A's `HandoverMachine`, and the expected actions.
///
/// `E:` is an event. The `A:` lines after it are all of its actions, in order. `S:` is the phase after it, with the
/// obstacle if there is one. `#` starts a comment. `HandoverNotation` defines the words.
struct HandoverScript: CustomTestStringConvertible, Sendable {
    struct Step: Sendable {
        var line: Int
        var event: String
        var actions: [String] = []
        var state: String?
    }

    struct Unreadable: Error { var text: String }

    let name: String
    private(set) var steps: [Step] = []
    var testDescription: String { name }

    static func all() throws -> [HandoverScript] {
        var tests = URL(filePath: #filePath)
        while !["Tests", "/"].contains(tests.lastPathComponent) { tests.deleteLastPathComponent() }
        let folder = tests.appending(path: "Scripts/Handover")
        return try FileManager.default.contentsOfDirectory(atPath: folder.path(percentEncoded: false))
            .filter { $0.hasSuffix(".handover") }.sorted()
            .map { try HandoverScript($0, String(contentsOf: folder.appending(path: $0), encoding: .utf8)) }
    }

    init(_ name: String, _ text: String) throws {
        self.name = name
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        for (number, line) in zip(1..., lines) where !line.isEmpty && !line.hasPrefix("#") {
            let rest = String(line.dropFirst(2).drop { $0 == " " })
            switch (line.prefix(2), steps.indices.last) {
            case ("E:", _): steps.append(Step(line: number, event: rest))
            case ("A:", let last?): steps[last].actions.append(rest)
            case ("S:", let last?): steps[last].state = rest
            default: throw Unreadable(text: "\(name):\(number): \(line)")
            }
        }
    }
}
