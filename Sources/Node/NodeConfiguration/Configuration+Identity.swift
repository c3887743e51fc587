package import HostSystem
import Yams

extension Configuration {
    /// The user that a node with this file runs as. Nil if the file is unreadable or the user does not exist.
    ///
    /// Errors in the file are ignored, because the caller may be about to create a file that it names.
    package static func identity(path: String) -> Privileges.Identity? {
        ignoringErrors(path: path).flatMap { try? Privileges.identity(user: $0.user, group: nil) }
    }

    /// The valid settings of a file. Nil if it is unreadable, or lacks `hostname` or `postmaster`.
    package static func ignoringErrors(path: String) -> Configuration? {
        let files = ConfigurationFiles.system
        guard let text = try? text(path: path, files: files), let root = try? Yams.compose(yaml: text) else {
            return nil
        }
        let problems = ProblemList()
        let paths = PathReader(directory: directory(of: path), files: files, problems: problems)
        return ConfigurationReader(paths: paths).read(root)
    }
}
