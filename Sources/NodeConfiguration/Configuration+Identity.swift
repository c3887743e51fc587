package import HostSystem
import Yams

extension Configuration {
    /// The user that a node with this file runs as, even if the file has errors: a file that it names may be about to be
    /// made. Nil: it cannot be read, or the system has no such user.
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
