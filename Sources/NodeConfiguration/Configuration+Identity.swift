package import HostSystem
import Yams

extension Configuration {
    /// The user that a node with this file runs as. Nil if the file is unreadable or the user does not exist.
    ///
    /// Errors in the file are ignored, because the caller may be about to create a file that it names.
    package static func identity(path: String) -> Privileges.Identity? {
        let files = ConfigurationFiles.system
        guard let text = try? text(path: path, files: files), let root = try? Yams.compose(yaml: text) else {
            return nil
        }
        let problems = ProblemList()
        let paths = PathReader(directory: directory(of: path), files: files, problems: problems)
        guard let configuration = ConfigurationReader(paths: paths).read(root) else {
            return nil
        }
        return try? Privileges.identity(user: configuration.user, group: nil)
    }
}
