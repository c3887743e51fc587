import Glibc

/// Makes a path independent of the working directory.
package enum AbsolutePath {
    /// Relative paths begin at the folder in which this process was started.
    package static func of(_ path: String) -> String {
        guard !path.hasPrefix("/"), let folder = getcwd(nil, 0) else { return path }
        defer { free(folder) }
        return String(cString: folder) + "/" + path
    }
}
