package import ContentRules
import Glibc
import SmallFiles
import Synchronization
import Yams

/// The shipped and the operator's rule files of one configuration.
///
/// They are read at the first use and then kept, so the node runs the same rules that were checked.
package final class RuleFiles: Sendable, Equatable {
    struct Contents {
        var entries: [RuleEntry] = []
        var rules: [RuleDefinition] = []
        var brands = Brands()
        var problems: [RuleProblem] = []
    }

    /// The last compilation in this process. A reload compiles only what has changed since.
    private static let latest = Mutex<(entries: [RuleEntry], rules: RuleSet)?>(nil)

    private let ownFolder: String?
    private let loaded = Mutex<Contents?>(nil)

    init(ownFolder: String?) { self.ownFolder = ownFolder }

    package static func == (left: RuleFiles, right: RuleFiles) -> Bool { left.ownFolder == right.ownFolder }

    var contents: Contents {
        loaded.withLock { loaded in
            if let loaded { return loaded }
            var contents = Contents()
            contents.add(folder: ShippedFiles.folder + "/rules", remedy: "install the package again")
            if let ownFolder { contents.add(folder: ownFolder, remedy: "check the path and the permissions") }
            loaded = contents
            return contents
        }
    }

    /// Returns either the rules or at least one problem.
    package func compile() -> (rules: RuleSet?, problems: [RuleProblem]) {
        let contents = contents
        guard contents.problems.isEmpty else { return (nil, contents.problems) }
        return Self.latest.withLock { latest in
            if let latest, latest.entries == contents.entries { return (latest.rules, []) }
            do throws(RuleProblem) {
                let rules = try RuleSet(contents.rules, brands: contents.brands, previous: latest?.rules)
                latest = (contents.entries, rules)
                return (rules, [])
            } catch {
                return (nil, [error])
            }
        }
    }
}

extension RuleFiles.Contents {
    /// A rule replaces the rule of the same name from an earlier folder.
    fileprivate mutating func add(folder: String, remedy: String) {
        let names: [String]
        do { names = try Folder(folder).names() } catch {
            return problems.append(
                RuleProblem(file: folder, line: 0, "cannot read the directory (\(error)); \(remedy)"))
        }
        let added = names.filter { [".yaml", ".yml"].contains(where: $0.lowercased().hasSuffix) }
            .flatMap { read(file: "\(folder)/\($0)") }
        let replaced = Set(added.map(\.name.text))
        rules.removeAll { replaced.contains($0.name) }
        entries += added
        for entry in added {
            do {
                if entry.name.text == "brands" {
                    try brands.add(entry)
                } else {
                    rules.append(try RuleDefinition(entry))
                }
            } catch {
                problems.append(error)
            }
        }
    }

    private mutating func read(file: String) -> [RuleEntry] {
        func report(_ line: Int, _ message: String) {
            problems.append(RuleProblem(file: file, line: line, message))
        }
        func text(_ node: Node) -> RuleEntry.Text {
            if node.scalar == nil { report(node.place.line, "expected text; put the value in single quotes") }
            return RuleEntry.Text(node.scalar?.string ?? "", line: node.place.line)
        }
        func pairs(_ node: Node) -> [(key: Node, value: Node)] {
            if let mapping = node.mapping { return mapping.map { ($0.key, $0.value) } }
            if !node.isMissing {
                report(node.place.line, "expected `group.name:`, and below it indented `key: value` lines")
            }
            return []
        }
        var yaml = ""
        do {
            yaml = try Configuration.text(path: file, files: .system)
            return (try Yams.compose(yaml: yaml, .basic).map(pairs) ?? []).map { name, body in
                let fields = pairs(body).map { key, value in
                    RuleEntry.Field(key: text(key), values: value.sequence?.map(text) ?? [text(value)])
                }
                return RuleEntry(file: file, name: text(name), fields: fields)
            }
        } catch let error as ConfigurationError {
            for problem in error.problems { report(problem.line, problem.message) }
        } catch {
            let problem = (error as? YamlError)?.problem(in: yaml)
            report(problem?.line ?? 0, problem?.message ?? "\(error)")
        }
        return []
    }
}
