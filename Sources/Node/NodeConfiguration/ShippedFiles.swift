import Glibc

/// Finds the rules, the model and the other data files that come with the programs.
package enum ShippedFiles {
    /// `share/chappe` of the installation. For a program that is not installed, `ops/config` of its checkout.
    package static let folder: String = {
        let program = realPath("/proc/self/exe").split(separator: "/")
        var candidates = [program.dropLast(2) + ["share", "chappe"]]
        if let build = program.lastIndex(where: { $0.hasPrefix(".build") }) {
            candidates = [program[..<build] + ["ops", "config"]]
        }
        var paths = candidates.map { "/" + $0.joined(separator: "/") } + [installed]
        if let named = getenv("CHAPPE_SHARE") { paths = [String(cString: named)] }
        return paths.first { access($0 + "/rules", F_OK) == 0 } ?? paths[0]
    }()

    private static let installed = "/usr/share/chappe"

    private static func realPath(_ path: String) -> String {
        guard let resolved = realpath(path, nil) else { return path }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}
