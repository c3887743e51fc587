/// The cgroups of this process (cgroups(7)).
enum ControlGroups {
    /// The text of a file; empty if it is missing.
    static func read(_ path: String) -> String {
        String(decoding: (try? TextFile.read(path)) ?? [], as: UTF8.self)
    }

    /// The words in a controller's files, for the process's cgroup and for each one above it.
    static func values(
        of controller: Substring, version1: [String], version2: [String], read: (String) -> String
    ) -> [[Substring]] {
        read("/proc/self/cgroup").split(separator: "\n").flatMap { line -> [[Substring]] in
            // number:controllers:path
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains(controller)
            else { return [] }
            let (root, files) =
                fields[1].isEmpty ? ("/sys/fs/cgroup", version2) : ("/sys/fs/cgroup/\(controller)", version1)
            let names = fields[2].split(separator: "/")
            return (0...names.count).map { depth in
                let folder = names[..<depth].reduce(root) { "\($0)/\($1)" }
                return files.flatMap { read("\(folder)/\($0)").split(whereSeparator: \.isWhitespace) }
            }
        }
    }
}
