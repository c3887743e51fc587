import Foundation

/// The checkout, as these tests see it.
enum Checkout {
    static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    /// Files below `folder`, by path from the root; build products and what git ignores are left out.
    static func files(in folder: String, suffixes: [String]) -> [String] {
        let base = root.appending(path: folder)
        guard let walk = FileManager.default.enumerator(atPath: base.path) else { return [] }
        var found: [String] = []
        for case let path as String in walk where suffixes.contains(where: path.hasSuffix) {
            found.append("\(folder)/\(path)")
        }
        return found.sorted()
    }

    static func text(_ path: String) -> String {
        (try? String(contentsOf: root.appending(path: path), encoding: .utf8)) ?? ""
    }

    /// The lines of a file that contain `mark`. Regular expressions over whole files would take minutes.
    static func lines(of path: String, containing mark: String) -> String {
        text(path).withCString { start in
            var found = ""
            var rest = start
            while let hit = strstr(rest, mark) {
                var begin = UnsafePointer(hit)
                while begin > start, begin[-1] != 0x0A { begin -= 1 }
                rest = begin + Int(strcspn(begin, "\n"))
                found +=
                    String(decoding: UnsafeRawBufferPointer(start: begin, count: rest - begin), as: UTF8.self)
                    + "\n"
            }
            return found
        }
    }

    /// Target name to floor, as `Package.swift` gives it: `library(2, "QueueEngine", …`.
    static let floors: [String: Int] = {
        var floors: [String: Int] = [:]
        for match in text("Package.swift").matches(of: /library\(\s*(\d+), "(\w+)"/) {
            floors[String(match.output.2)] = Int(match.output.1)
        }
        for match in text("Package.swift").matches(of: /cLibrary\("(\w+)"/) {
            floors[String(match.output.1)] = 0
        }
        for match in text("Package.swift").matches(of: /program\(\s*"(\w+)"/) {
            floors[String(match.output.1)] = Int.max
        }
        return floors
    }()

    /// Modules that a Swift file imports.
    static func imports(of path: String) -> [String] {
        lines(of: path, containing: "import ").matches(
            of:
                /(?m)^(?:package |internal |private |public |@preconcurrency |@testable )*import (?:struct |class |enum |func )?(\w+)/
        )
        .map { String($0.output.1) }
    }

    /// The target of a path such as `Sources/SUBJECT/TARGET/File.swift`.
    static func target(of path: String) -> String { String(path.split(separator: "/")[2]) }

    /// Target name to the folder that groups it with others, such as `Queue` for `QueueEngine`.
    static let subjects: [String: String] = files(in: "Sources", suffixes: [".swift", ".modulemap"])
        .reduce(into: [:]) { subjects, path in
            subjects[target(of: path)] = String(path.split(separator: "/")[1])
        }

    static func sources(of target: String) -> String { "Sources/\(subjects[target] ?? "")/\(target)" }

    static func tests(of target: String) -> String { "Tests/\(subjects[target] ?? "")/\(target)Tests" }
}
