import Glibc

/// A directory of small files.
package struct Folder: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }

    /// The sorted names of its entries, without those that begin with a dot.
    package func names() throws(SmallFileError) -> [String] {
        guard let listing = opendir(path) else { throw .last }
        defer { closedir(listing) }
        var names: [String] = []
        while true {
            // Only errno tells an error from the end.
            errno = 0
            guard let item = readdir(listing) else {
                guard errno == 0 else { throw .last }
                break
            }
            // The entry may be shorter than the type of `d_name`.
            let start = UnsafeRawPointer(item) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            names.append(String(cString: start.assumingMemoryBound(to: CChar.self)))
        }
        return names.filter { !$0.hasPrefix(".") }.sorted()
    }

    /// Creates it with mode 0700, unless it exists.
    package func create(owner: SmallFile.Owner?) throws(SmallFileError) {
        guard mkdir(path, 0o700) == 0 else {
            if errno == EEXIST { return }
            throw .last
        }
        if let owner, lchown(path, owner.user, owner.group) != 0 { throw .last }
    }
}
